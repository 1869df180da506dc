import { readdirSync, readFileSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { Fleet } from './fleet.ts';
import { IS_ROOT, OWN_USERS, separate } from './users.ts';

const RECIPE = 'deployment/idunn/recipe.toml';

/** Adds a column. A file `fault` is no store, so only the real run meets it, and does real damage before it ends. */
const program = (version: number, more: string): string => `import { existsSync, readFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
const root = process.argv[2];
const database = new DatabaseSync(root + '/journal.db');
database.exec('ALTER TABLE events ADD COLUMN v${version} INTEGER; UPDATE events SET v${version} = length(text)');
${more}
if (existsSync(root + '/fault')) {
  database.exec('DELETE FROM events WHERE seq % 2 = 0');
  console.log('half of the journal is gone');
  if (readFileSync(root + '/fault', 'utf8') === 'hang') setInterval(() => {}, 1e6);
  else process.exitCode = 1;
}
console.log('user ' + process.getuid());
`;

/** For a migration's `more`. It fails if it runs twice on the same uploads. */
export const EDITS_UPLOADS = `const fs = await import('node:fs');
for (const name of ['1', '2']) fs.unlinkSync(root + '/uploads/' + name);
fs.renameSync(root + '/uploads/3', root + '/uploads/moved');
fs.writeFileSync(root + '/uploads/4', 'UPLOAD 4');`;

/** Ghostlight with one more column in each schema. */
export class Migrating {
  readonly #fleet: Fleet;
  readonly root: string;

  constructor(fleet: Fleet, root = join(fleet.work, 'world')) {
    this.#fleet = fleet;
    this.root = root;
  }

  async permit(): Promise<void> {
    if (IS_ROOT && !OWN_USERS) await separate(this.#fleet);
    const permits = '[state]\ntransition = "migrate"\nirreversible_cut = "permit"\n';
    await this.#fleet.bind((text) => text.replace('[state]\n', permits));
  }

  /** Gives the service so many uploads that a deployment's backup is in parts. Call it before the first deployment. */
  async addUploads(): Promise<void> {
    const store = '[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n\n';
    await this.#fleet.edit(RECIPE, (text) => text.replace('[[capability]]', `${store}[[capability]]`));
    await this.#fleet.bind((text) => text.replace('[state]\n', '[state]\nbackup_in_parts = true\n'));
    await mkdir(join(this.root, 'uploads'), { recursive: true });
    for (let name = 0; name < 600; name++) await writeFile(join(this.root, `uploads/${name}`), `upload ${name}`);
  }

  uploads(): Readonly<Record<string, string>> {
    const contentOf = (name: string): string => readFileSync(join(this.root, 'uploads', name), 'utf8');
    return Object.fromEntries(readdirSync(join(this.root, 'uploads')).map((name) => [name, contentOf(name)]));
  }

  /** Commits the build that writes `ghostlight/VERSION`, and migrates from the one before. */
  async commit(version: number, { reversible = true, more = '' } = {}): Promise<string> {
    const read = (file: string) => readFile(join(this.#fleet.repository, file), 'utf8');
    const schema = `ghostlight/${version}`;
    const [recipe = ''] = (await read(RECIPE)).split('\n[[migration]]');
    const migration = [
      `\n[[migration]]\nfrom = ["ghostlight/${version - 1}"]\nreversible = ${reversible}`,
      'path = "src/migrate.js"\ninterpreter = "node"\nargs = [{ slot = "state-root" }]\n',
    ];
    return this.#fleet.commit({
      [RECIPE]: recipe.replaceAll(/ghostlight\/\d+/g, schema) + migration.join('\n'),
      'src/main.js': (await read('src/main.js')).replace(/ghostlight\/\d+/, schema),
      'src/migrate.js': program(version, more),
    });
  }

  /** What the next real run does. */
  async fault(kind: 'fail' | 'hang' | null): Promise<void> {
    const file = join(this.root, 'fault');
    await (kind === null ? rm(file, { force: true }) : writeFile(file, kind, { mode: 0o644 }));
  }

  /** Of a state whose service runs: the schema in the lease row, and the columns that migrations have added. */
  shape(): string {
    using database = new DatabaseSync(join(this.root, 'journal.db'), { readOnly: true });
    const columns = database.prepare("SELECT name FROM pragma_table_info('events') WHERE name GLOB 'v*'").all();
    const schema = database.prepare('SELECT state_schema FROM idunn_lease').get()?.['state_schema'];
    return [schema, ...columns.map(({ name }) => name)].join(' ');
  }
}
