rules:
  # Keep these, whatever follows.
  - action: record
    outcome: [denied, refused]
  # Who reads secrets?
  - action: record
    prefix: /registry/secrets/
  # Kubernetes renews these every few seconds.
  - action: drop
    method: [Txn, Put]
    prefix: [/registry/leases/, /registry/masterleases/]
