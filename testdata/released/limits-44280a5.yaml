mode: report            # only count and log; remove this line to enforce
rules:
  - name: each-user
    per: user
    calls-per-second: 500
  - name: exports
    address: 10.20.0.0/16
    only: reads
    bytes-per-second: 5MiB
  - name: team-a
    prefix: /team-a/
    max-keys: 100000
    max-bytes: 200MiB
  # A crash loop must not fill the database with events.
  - name: events
    prefix: /registry/events/
    only: writes
    calls-per-second: 200
    bytes-per-second: 1MiB
    burst: 10s
    max-queued-calls: 5000
  # An operator that creates objects without end.
  - name: reports
    prefix: /registry/reports.example.com/
    max-keys: 50000
    max-bytes: 500MiB
