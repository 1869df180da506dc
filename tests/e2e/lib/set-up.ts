import { readFileSync } from 'node:fs';
import { cp, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { commitAll, ghostlightRepository, git } from '../../../scripts/lib/ghostlight-source.mjs';

const ALMANAC = fileURLToPath(new URL('../../../examples/almanac/almanac.py', import.meta.url));
/** Idunn's own Node on a server. */
export const NODE = `/usr/local/lib/node_modules/idunn/dist/node_modules/node-linux-${process.arch}/bin/node`;

/** Takes a while to end, as a worker does that finishes its job, and says so. */
const WORKER = `import signal, time
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
signal.sigwait({signal.SIGTERM})
time.sleep(0.5)
print("finished after SIGTERM", flush=True)
`;

export const EVERY_SECOND = `
[[job]]
id = "tick"
interpreter = "python3"
path = "tick.py"
schedule = "* * * * * *"
`;

/** Makes `almanac`, `shop` (the same with a worker and a job) and `ghostlight` in a server's directory. */
export async function makeRepositories(inServer: string): Promise<void> {
  // Git cannot work through /proc/PID/root.
  await using made = await mkdtempDisposable(join(tmpdir(), 'idunn-setup-'));
  const directory = join(made.path, 'src');
  const worked = {
    Procfile: 'web: python3 almanac.py\nworker: python3 worker.py\n',
    'worker.py': WORKER,
    'tick.py': 'print("ticked in", open("/proc/sys/kernel/random/boot_id").read())\n',
  };
  for (const [name, files] of Object.entries({ almanac: {}, shop: worked })) {
    await cp(ALMANAC, join(directory, name, 'almanac.py'));
    for (const [file, text] of Object.entries<string>(files)) await writeFile(join(directory, name, file), text);
    git(join(directory, name), 'init', '--quiet', '--initial-branch=main');
    commitAll(join(directory, name), name);
  }
  const ghostlight = join(directory, 'ghostlight');
  ghostlightRepository(ghostlight);
  const recipe = join(ghostlight, 'deployment/idunn/recipe.toml');
  await writeFile(recipe, readFileSync(recipe, 'utf8').replace(/\[\[step\]\]\nid = "test"[^]*?\n\n/, ''));
  commitAll(ghostlight, 'Without tests');
  await cp(directory, inServer, { recursive: true });
}

/** A program that embeds Idunn, built in a sandbox, with two users that do not exist yet. */
export const ghostlightBinding = (repository: string, commit: string): string => `schema = "idunn.binding/v1"
target = "ghostlight"
capabilities = ["ghostlight.world"]
[source]
origin = "${repository}"
ref = "refs/heads/main"
minimum_revision = "${commit}"
recipe = "deployment/idunn/recipe.toml"
[runner.build]
kind = "bubblewrap"
allowed_programs = { node = "${NODE}" }
[interpreter.node]
path = "${NODE}"
[workload]
user = "ghost"
alternate_user = "ghost-2"
[state]
root = "/srv/ghostlight"
[endpoint]
[route]
listen = { host = "127.0.0.1", port = 8090 }
`;
