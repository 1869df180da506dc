import { hash } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { BINDING, PORT, REPOSITORY } from '../drivers/stage.ts';
import type { Place } from './places.ts';

export const TARGET = 'ghostlight';
export const STATE_ROOT = '/srv/ghostlight';
const RECIPE = 'deployment/idunn/recipe.toml';

/** Takes a state root and a name, and writes `NAME SECRET` into the database. Only `migration` makes the table. */
export const MARK = `const [root, name] = process.argv.slice(-2);
const database = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(root + '/journal.db', { timeout: 30000 });
if (name === 'migration') database.exec('CREATE TABLE marks (mark TEXT)');
console.log('read ' + database.prepare('SELECT count(*) AS events FROM events').get().events);
database.prepare('INSERT INTO marks VALUES (?)').run(name + ' ' + process.env.WORD);
`;

/** What the changed `/version` says: the service's secret, the digest of its file, and the marks in its state. */
const REPORT = `word: process.env.WORD,
    digest: process.getBuiltinModule('node:crypto').hash('sha256', readFileSync(import.meta.filename)),
    marks: idunn.store('journal').read((database) =>
      database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'marks'").get() === undefined
        ? []
        : database.prepare('SELECT mark FROM marks').all().map(({ mark }) => mark)),`;

export interface Serving {
  readonly revision: string;
  readonly epoch: number;
  readonly digest: string;
  readonly word: string;
  readonly marks: readonly string[];
}

/** Ghostlight in one place: its repository, its binding, and what its route answers. */
export class Service {
  readonly #place: Place;

  constructor(place: Place) {
    this.#place = place;
  }

  /** Binds a stored secret, permits migrations, and commits a build with a job. Answers the commit. */
  async prepare(): Promise<string> {
    const permits = '[environment]\nWORD = { secret = "WORD" }\n[state]\ntransition = "migrate"\n';
    await this.#edit(BINDING, (text) => text.replace('[state]\n', permits));
    await writeFile(this.#place.home.path(join(REPOSITORY, 'src/mark.js')), MARK);
    return this.#commit({
      'src/main.js': (text) => text.replace('pid: process.pid,', REPORT),
      [RECIPE]: (text) =>
        text.replace('[service]\n', '$&required_environment = ["WORD"]\n') +
        // A leap day, so that the job runs only when the scenario asks.
        `\n[[job]]\nid = "mark"\nschedule = "0 0 29 2 *"\n${this.#mark('job')}\n`,
    });
  }

  /** Commits another build of the same schema. */
  change(): Promise<string> {
    return this.#commit({ 'src/main.js': (text) => `${text}// changed\n` });
  }

  /** Commits the build of the second schema, with the migration to it. */
  migrate(): Promise<string> {
    const next = (text: string): string => text.replaceAll('ghostlight/1', 'ghostlight/2');
    return this.#commit({
      'src/main.js': next,
      [RECIPE]: (text) => `${next(text)}\n[[migration]]\nfrom = ["ghostlight/1"]\n${this.#mark('migration')}\n`,
    });
  }

  /** The newest commit, and the digest of its entry file. Idunn's records have no part in either (F19). */
  async newest(): Promise<Pick<Serving, 'revision' | 'digest'>> {
    const { home } = this.#place;
    const revision = (await home.sh('git rev-parse HEAD', { directory: REPOSITORY })).trim();
    return { revision, digest: hash('sha256', await readFile(home.path(join(REPOSITORY, 'src/main.js')))) };
  }

  /** From now on Idunn has only its releases. */
  async removeRepository(): Promise<void> {
    const path = this.#place.home.path(REPOSITORY);
    await rename(path, `${path}.away`);
  }

  /** Runs `idunn` on the daemon's server; rejects unless it succeeds. */
  async idunn(words: readonly string[], input = ''): Promise<string> {
    const { code, out, err } = await this.#place.home.run(['idunn', ...words], { input });
    if (code === 0) return out;
    const logs = (await this.#place.home.run(['idunn', 'logs', TARGET])).out.slice(-2_000);
    throw new Error(`idunn ${words.join(' ')} ended with ${code}:\n${out}${err}\nThe service's log:\n${logs}`);
  }

  async serving(): Promise<Serving> {
    const get = `fetch('http://127.0.0.1:${PORT}/version').then((answer) => answer.text()).then(console.log)`;
    const { out, err } = await this.#place.host.run([process.execPath, '--eval', get]);
    if (!out.startsWith('{')) throw new Error(`the route answers: ${out}${err}`);
    return JSON.parse(out) as Serving;
  }

  /** The control groups of the service's processes, as its host's kernel lists them. */
  async groups(): Promise<readonly string[]> {
    const lines = "for pid in $(pgrep -f 'src/main[.]js'); do grep -s ^0:: /proc/$pid/cgroup || true; done";
    return (await this.#place.host.sh(lines)).match(/.+/g) ?? [];
  }

  #mark(name: string): string {
    return this.#place.program('src/mark.js', `"{state-root}", "${name}"`);
  }

  async #commit(changes: Readonly<Record<string, (text: string) => string>>): Promise<string> {
    for (const [file, change] of Object.entries(changes)) await this.#edit(join(REPOSITORY, file), change);
    const commit = 'git add --all; git -c user.name=a -c user.email=a@b commit --quiet --message change';
    return (await this.#place.home.sh(`${commit}; git rev-parse HEAD`, { directory: REPOSITORY })).trim();
  }

  async #edit(file: string, change: (text: string) => string): Promise<void> {
    const path = this.#place.home.path(file);
    await writeFile(path, change(await readFile(path, 'utf8')));
  }
}
