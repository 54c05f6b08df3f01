# Builds the cluster and the backup service of the deployment guide, and points that service at a bucket.
# Needs: bucket
# Builds on: docs/guides/deploy.md
source "$ROOT/suites/manual/drivers/guides/machines.bash"
source "$ROOT/suites/manual/drivers/guides/backups.bash"
use_machines
deployment use_machines
deployment deploy_cluster

set_variables
section "Run it as a service"
test "$(stat -c %a "$MACHINE/etc/default/quorate-backup")" = 600
await is_saved "$(revision_of config/mode fast)"
