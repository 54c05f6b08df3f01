apiVersion: v2
name: quorate
description: A highly available key-value database that speaks etcd's protocols
type: application
version: 0.8.0
appVersion: "0.8.0"
keywords: [etcd, raft, key-value]
