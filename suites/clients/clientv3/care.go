package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// What operators do with a cluster.
var care = []scenario{
	{"members come and go", memberChanges},
	{"maintenance", maintenance},
	{"alarms", alarms},
}

func memberNames(l *lab, client *clientv3.Client) []string {
	list, err := client.MemberList(l.ctx)
	check(err)
	names := []string{}
	for _, member := range list.Members {
		names = append(names, member.Name)
	}
	slices.Sort(names)
	return names
}

func memberChanges(l *lab) any {
	client := l.open()
	before := memberNames(l, client)
	learner, err := add(client.MemberAddAsLearner, l, "http://127.0.0.1:1")
	check(err)
	_, tooEarly := client.MemberPromote(l.ctx, learner.Member.ID)
	_, twice := add(client.MemberAdd, l, "http://127.0.0.1:1")
	// An id is made of the URL and of the second: in the next one only the URL is the same.
	expect(errors.Is(twice, rpctypes.ErrMemberExist) || errors.Is(twice, rpctypes.ErrPeerURLExist), "added twice: %v", twice)
	updated, err := client.MemberUpdate(l.ctx, learner.Member.ID, []string{"http://127.0.0.1:2"})
	check(err)
	with := memberNames(l, client)
	removed, err := client.MemberRemove(l.ctx, learner.Member.ID)
	check(err)
	check(client.Sync(l.ctx))
	return []any{before, learner.Member.IsLearner, tooEarly.Error(), len(updated.Members), with, len(removed.Members), len(client.Endpoints())}
}

// add asks until it is not too early: a member refuses for 5 s after it has met the others, and an earlier scenario has restarted all.
func add(ask func(context.Context, []string) (*clientv3.MemberAddResponse, error), l *lab, url string) (*clientv3.MemberAddResponse, error) {
	for {
		added, err := ask(l.ctx, []string{url})
		if !errors.Is(err, rpctypes.ErrUnhealthy) {
			return added, err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func maintenance(l *lab) any {
	client := l.open()
	put, err := client.Put(l.ctx, "maintenance", "1")
	check(err)
	var leader, follower uint64
	var leading string
	versions := []string{}
	hashes := map[uint32]bool{}
	for _, endpoint := range l.endpoints {
		status, err := client.Status(l.ctx, endpoint)
		check(err)
		versions = append(versions, status.Version)
		expect(status.DbSize >= status.DbSizeInUse && status.RaftAppliedIndex <= status.RaftIndex, "an impossible status: %v", status)
		leader = status.Leader
		if status.Header.MemberId == leader {
			leading = endpoint
		} else {
			follower = status.Header.MemberId
		}
		// It waits until the member has that revision.
		_, err = client.Get(l.ctx, "maintenance")
		check(err)
		hash, err := client.HashKV(l.ctx, endpoint, put.Header.Revision)
		check(err)
		hashes[hash.Hash] = true
		_, err = client.Defragment(l.ctx, endpoint)
		check(err)
	}
	expect(len(hashes) == 1, "the members differ")
	image, err := client.Snapshot(l.ctx)
	check(err)
	bytes, err := io.ReadAll(image)
	check(err)
	check(image.Close())
	pages, sum := bytes[:len(bytes)-sha256.Size], bytes[len(bytes)-sha256.Size:]
	digest := sha256.Sum256(pages)
	expect(slices.Equal(digest[:], sum), "the digest of the image is wrong")
	direct := l.open(func(config *clientv3.Config) { config.Endpoints = []string{leading} })
	_, err = direct.MoveLeader(l.ctx, follower)
	check(err)
	moved, err := direct.Status(l.ctx, leading)
	check(err)
	expect(moved.Leader != leader, "the leader did not move")
	return versions
}

func alarms(l *lab) any {
	client := l.open()
	list, err := client.AlarmList(l.ctx)
	check(err)
	disarmed, err := client.AlarmDisarm(l.ctx, &clientv3.AlarmMember{})
	check(err)
	return []any{len(list.Alarms), len(disarmed.Alarms)}
}
