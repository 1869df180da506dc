import { type NamedServer, SERVERS, versionOfServer } from '@idunn/kernel';
import { SERVER_PROGRAMS } from './kinds.ts';

/**
 * The health probe, as a placeholder. A recipe cannot name it, because a repository's command could write to the state.
 */
export const READY_SLOT = 'artifact:server/ready.sh';

/** The recipe and the scripts of a server. */
export function serverSource(target: string, { kind, version }: NamedServer) {
  const { program, create, start, stop, ready, variables } = SERVER_PROGRAMS[kind];
  const { title, majorNumbers, packaged } = SERVERS[kind];
  const recipe = `schema = "idunn.recipe/v1"
target = "${target}"
tools = { ${packaged ? '' : `${kind} = "${versionOfServer({ kind, version })}"`} }
artifact = [{ id = "server", path = ".", kind = "directory" }]
state = { schema = "${kind}/1", store = [{ id = "server", kind = "files", path = "server" }] }
health = { kind = "tcp", timeout_ms = 10_000 }

[service]
artifact = "server"
path = "start.sh"
args = ["{state-path:server}"]
required_environment = ${JSON.stringify(['PATH', 'PORT', 'PASSWORD', 'SERVER_OPTIONS', ...Object.keys(variables)])}
protocol = "tcp"
routed = true
`;
  const script = String.raw`#!/bin/sh
set -euf
umask 077
mkdir -p "$1"
cd "$1"
fail() { echo "$1" >&2; exit 1; }
# The script stays, to stop the server in the server's own way. The server never outlives it.
serve() {
  exec 3<&0
  setpriv --pdeathsig=KILL "$@" $SERVER_OPTIONS <&3 &
  trap 'kill -${stop} $! || :; wait $!; exit $?' TERM
  wait $!
}
case $PASSWORD in '' | *[!A-Za-z0-9._~-]*) fail 'The password may have only letters, digits and "._~-".' ;; esac
major=$(${program} --version | sed -nE 's/.*(\) |Ver |v=)([0-9]+\.[0-9]+).*/\2/p' | cut -d . -f -${majorNumbers})
[ -n "$major" ] || fail '${program} does not tell its version.'
# The files get their name last, so a crash leaves none that are half made.
if [ ! -d data ]; then
rm -rf new
${create}
echo "${title} $major" > new/idunn-version
sync -f new
mv new data
sync .
fi
[ "$(cat data/idunn-version)" = "${title} $major" ] ||
  fail "${title} $major does not start on the files of $(cat data/idunn-version). See: idunn add --help"
${start}
`;
  const files = { 'start.sh': script, 'ready.sh': `#!/bin/sh\nexec ${ready}\n` };
  return { name: version === undefined ? kind : `${kind}:${version}`, recipe, files };
}
