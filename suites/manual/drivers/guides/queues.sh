# Runs the worker until two jobs are done and one has failed, stops it, and retries the failed job.
has_jobs() { quorate queue status queues/mails --json | grep -F "$1"; }

ln -s ../node_modules node_modules
default_urls
background member "Before you start"
await logs member "ready to serve"
section "Push jobs"

block "Run a worker with retries"
background worker "Run a worker with retries" 2
await logs worker "attempt 3 failed"
await logs worker "sent to bob on attempt 2"
stop worker
has_jobs '"waiting":0,"running":0,"delayed":0,"failed":1'

rest
has_jobs '"waiting":1,"running":0,"delayed":0,"failed":0'
stop member
