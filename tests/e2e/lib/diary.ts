import { existsSync } from 'node:fs';
import { appendFile, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type Fleet, makeFleet, type Scope } from './fleet.ts';
import { startPodman } from './podman.ts';
import { IS_ROOT } from './users.ts';

/** The diary takes the binding of the fleet's example. */
export const DIARY = 'ghostlight';

export interface Change {
  /** `drops` must follow `adds`. It and `bars` break the old version. */
  readonly kind: 'adds' | 'drops' | 'bars';
  readonly by: 'command' | 'start';
}

export interface Entry {
  readonly kind: string;
  readonly id: string | null;
  readonly version: number;
}

export interface Diary {
  readonly fleet: Fleet;
  readonly root: string;
  /** Commits the next version, and returns its number. */
  commit(change?: Change, journal?: 'WAL' | 'DELETE'): Promise<number>;
  /** Every row in the order of its commit, and what SQLite's own check says. */
  read(): { readonly entries: readonly Entry[]; readonly damage: readonly string[] };
  hasUpload(id: string): boolean;
}

function recipeOf(image: string | null, hasWorker: boolean): string {
  const inImage = (part: string): string => `args = ["${process.execPath}", "{artifact:app}/app.mjs", "${part}"]`;
  const native = (part: string): string =>
    `artifact = "app"\npath = "app.mjs"\ninterpreter = "node"\nargs = ["${part}"]`;
  const program = image === null ? native : inImage;
  return `schema = "idunn.recipe/v1"
target = "${DIARY}"
[[artifact]]
id = "app"
path = "diary"
kind = "directory"
[service]
${image === null ? '' : `image = "${image}"`}
${program('web')}
required_environment = ["PORT", "DATA", "NOTE"]
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[release_command]
${program('migrate')}
${hasWorker ? `[[process]]\nid = "worker"\nsettle_ms = 100\nrehearse = false\n${program('worker')}` : ''}
[state]
schema = "diary/1"
${
  image === null
    ? 'store = [{ id = "db", kind = "sqlite", path = "diary.db" }, { id = "up", kind = "files", path = "uploads" }]'
    : 'store = [{ id = "data", kind = "files", path = "data", mount = "/data" }]'
}
`;
}

/** A fleet whose one service has `shared_writers`. In a container, its database lies undeclared in a volume. */
export async function makeDiary(
  scope: Scope,
  {
    inContainer = false,
    hasWorker = false,
    startMs = 0,
  }: { inContainer?: boolean; hasWorker?: boolean; startMs?: number },
): Promise<Diary> {
  const engine = inContainer ? await startPodman(scope) : null;
  const fleet = await makeFleet(scope);
  const image = engine && (await engine.image({ programs: [process.execPath] })).reference;
  if (engine) await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${engine.socket}"\n`);
  const root = join(fleet.work, 'diary');
  for (const directory of [root, join(fleet.repository, 'diary')]) await mkdir(directory);
  const own = `[interpreter.node]\npath = "${process.execPath}"\n[workload]\n${IS_ROOT ? 'user = "games"' : ''}`;
  await fleet.bind(
    (text) => `${text.slice(0, text.indexOf('[runner.'))}
${engine ? '[workload]\ndriver = "container"\nuser = "news"' : own}
[environment]
PORT = "{endpoint-port}"
DATA = "${engine ? '/data' : root}"
NOTE = "first"
[state]
root = "${root}"
transition = "migrate"
shared_writers = true
[rehearsal]
replay = "off"
[endpoint]
[route]
listen = { port = ${new URL(fleet.url).port} }
`,
  );
  const files = {
    'diary/app.mjs': await readFile(new URL('diary-app.mjs', import.meta.url), 'utf8'),
    'deployment/idunn/recipe.toml': recipeOf(image, hasWorker),
  };
  const changes = [{ at: 1, kind: 'first', by: 'command' }];
  const data = engine ? join(root, 'data') : root;
  let version = 0;
  return {
    fleet,
    root,
    async commit(change, journal = 'WAL') {
      version += 1;
      if (change) changes.push({ at: version, ...change });
      await fleet.commit({ ...files, 'diary/release.json': JSON.stringify({ version, changes, startMs, journal }) });
      return version;
    },
    read() {
      using database = new DatabaseSync(join(data, 'diary.db'), { readOnly: true, timeout: 20_000 });
      const entries = database.prepare('SELECT kind, id, version FROM entries ORDER BY seq').all();
      const verdicts = database.prepare('PRAGMA integrity_check').all();
      const damage = verdicts.map((row) => String(row['integrity_check'])).filter((text) => text !== 'ok');
      return { entries: entries as unknown as Entry[], damage };
    },
    hasUpload: (id) => existsSync(join(data, 'uploads', id)),
  };
}

/** The rows that an old version wrote after a breaking migration. */
export function lateWrites(entries: readonly Entry[]): number {
  let oldest = 0;
  return entries.filter(({ kind, version }) => {
    if (kind === 'drops' || kind === 'bars') oldest = version;
    return version < oldest;
  }).length;
}

/** The versions after whose first row of these kinds an older version still wrote one. */
export function overlapped(entries: readonly Entry[], ...kinds: readonly string[]): ReadonlySet<number> {
  const found = new Set<number>();
  let newest = 0;
  for (const { version } of entries.filter(({ kind }) => kinds.includes(kind))) {
    if (version < newest) found.add(newest);
    newest = Math.max(newest, version);
  }
  return found;
}
