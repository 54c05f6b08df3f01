/** The shell scripts at the top of the archive. Each replaces itself with the archive's Node, and needs no PATH. */

export const COMMANDS: readonly string[] = ["quorate", "etcd", "etcdctl", "etcdutl"];

/** The script's variables have a prefix, because the shell would pass a change to an inherited variable on. */
export function launcherOf(command: string): string {
  return `#!/bin/sh
# Runs Quorate on the Node.js in the folder lib beside this file. A link that has another command's name runs that one.
case \${0##*/} in
  ${COMMANDS.join(" | ")}) quorate_name=\${0##*/} ;;
  *) quorate_name=${command} ;;
esac
quorate_file=$(command -p readlink -f -- "$0")
quorate_lib=\${quorate_file%/*}/lib
if [ ! -e "$quorate_lib/commands/$quorate_name" ]; then
  echo "Error: $0 needs the rest of Quorate's archive: keep the folder together, and link to it instead of copying" >&2
  exit 127
fi
exec "$quorate_lib/node" -- "$quorate_lib/commands/$quorate_name" "$@"
`;
}
