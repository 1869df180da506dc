import { mkdir, writeFile } from 'node:fs/promises';
import { COMMIT } from '../../../proofs/lib/region/stage.ts';
import type { Host } from './region.ts';

/** Notes each start and each run of its job with the machine's name, and answers with its greeting and those notes. */
const PROGRAM = `import os, socket, sys
from http.server import BaseHTTPRequestHandler, HTTPServer

notes = []
def note(what):
    notes.append(f"{what} {socket.gethostname()}")
    if "ROOT" in os.environ:
        path = os.environ["ROOT"] + "/pages/notes"
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "a") as file:
            print(notes[-1], file=file)
        notes[:] = open(path).read().splitlines()

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = f'{os.environ.get("GREETING", "hello")}: {", ".join(notes)}'.encode()
        self.send_response(200)
        self.send_header("content-length", len(body))
        self.end_headers()
        self.wfile.write(body)

note("job" if sys.argv[1:] else "start")
if not sys.argv[1:]:
    HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
`;

export interface Diary {
  readonly name: string;
  readonly port: number;
  readonly hasStore?: boolean;
  /** The schedule of its job. */
  readonly cron?: string;
  /** Further lines of the binding. */
  readonly binding?: string;
}

const STORE = '[state]\nschema = "diary/1"\nstore = [{ id = "pages", kind = "files", path = "pages" }]';

const recipeOf = ({ name, hasStore, cron }: Diary): string => `schema = "idunn.recipe/v1"
target = "${name}"
artifact = [{ id = "app", path = "app.py", kind = "file" }]
health = { kind = "http", path = "/" }
[service]
artifact = "app"
interpreter = "python3"
required_environment = ["PORT"${hasStore ? ', "ROOT"' : ''}]
protocol = "http"
routed = true
${hasStore ? STORE : ''}
${cron ? `[[job]]\nid = "tick"\nartifact = "app"\ninterpreter = "python3"\nargs = ["job"]\nschedule = "${cron}"` : ''}
`;

/** Commits the service on this host, and writes its binding. A second call makes a second commit. */
export async function bindDiary(host: Host, diary: Diary): Promise<void> {
  const { name, port, hasStore, binding = '' } = diary;
  const directory = `/opt/${name}`;
  await mkdir(host.path(directory), { recursive: true });
  await writeFile(host.path(`${directory}/app.py`), PROGRAM);
  await writeFile(host.path(`${directory}/recipe.toml`), recipeOf(diary));
  const first = await host.sh(`git init -qb main; ${COMMIT}; git rev-list --max-parents=0 HEAD`, { directory });
  const source = `origin = "${directory}", ref = "refs/heads/main", minimum_revision = "${first.trim()}"`;
  const text = `schema = "idunn.binding/v1"
target = "${name}"
source = { ${source}, recipe = "recipe.toml" }
interpreter.python3.path = "/usr/bin/python3"
workload.user = "${name}"
endpoint = {}
route.listen = { host = "0.0.0.0", port = ${port} }
region.warm_copies = 1
${binding}
${hasStore ? `state.root = "/srv/${name}"\nregion.files = "continuous"` : ''}
[environment]
PORT = { slot = "endpoint-port" }
${hasStore ? 'ROOT = { slot = "state-root" }' : ''}
`;
  await writeFile(host.path(`/etc/idunn/bindings/${name}.toml`), text);
  await host.sh(`${hasStore ? `mkdir -p /srv/${name};` : ''} idunn setup --yes`);
}

/** One request to this host's router. A failure is part of the answer. */
export const visit = async (host: Host, { port }: Pick<Diary, 'port'>): Promise<string> =>
  (await host.run(['curl', '-sm', '90', '-w', ' %{http_code}', `localhost:${port}`])).out;
