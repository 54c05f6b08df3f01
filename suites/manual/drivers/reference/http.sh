# Runs the requests against one member, and checks that the ETag from before the last write is refused.
one_member
rest
test "$(curl --silent --output /dev/null --write-out '%{http_code}' --request PUT --data late \
  --header "If-Match: $etag" "$kv/greeting")" = 412
