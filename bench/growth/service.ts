import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { run } from '../router/programs.ts';

export const PYTHON = '/usr/bin/python3';
const APP = join(import.meta.dirname, 'app');
/** As in a usual `node_modules`. */
export const RELEASE_FILES_IN_FOLDER = 8;
const ROW_BYTES = 1_000_000;

/** What a service has besides its program. */
export interface Service {
  readonly uploads?: number;
  readonly databaseMb?: number;
  readonly committedFiles?: number;
  /** Files that a cached build step writes. */
  readonly builtFiles?: number;
  /** A step that is not cached follows the cached one, and writes one file. */
  readonly hasUncachedStep?: true;
  readonly hasReleaseCommand?: true;
  /** Everything lies on XFS, where a copy can share blocks. */
  readonly sharesBlocks?: true;
}

/** One way to deploy the service. It serves version 0 when it is handed over. */
export interface Deployer {
  readonly port: number;
  readonly stateRoot: string;
  /** Where it keeps releases, caches and backups. */
  readonly directories: readonly string[];
  /** Changes one file, before any clock runs. Returns the deploying command. */
  prepare(version: number): Promise<() => Promise<Deployed>>;
  rollBack(): Promise<Deployed>;
}

export interface Deployed {
  /** The code of a refusal. */
  readonly refused?: string;
  readonly ownMs?: number;
}

export const programFiles = (): Record<string, string> => ({
  ...Object.fromEntries(readdirSync(APP).map((name) => [name, readFileSync(join(APP, name), 'utf8')])),
  version: '0',
});

export const fill = (directory: string, count: number, inFolder: number): Promise<string> =>
  run([PYTHON, join(APP, 'fill.py'), directory, String(count), String(inFolder)]);

export const writeReleaseFiles = (program: string, { committedFiles = 0 }: Service): Promise<string> =>
  fill(join(program, 'libraries'), committedFiles, RELEASE_FILES_IN_FOLDER);

/** Without a journal, so that each byte is written once. Nothing else may have the database open. */
export function writeDatabase(stateRoot: string, { databaseMb = 0 }: Service): void {
  mkdirSync(stateRoot, { recursive: true });
  using database = new DatabaseSync(join(stateRoot, 'app.db'));
  database.exec('PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; CREATE TABLE documents (body BLOB)');
  const insert = database.prepare('INSERT INTO documents VALUES (?)');
  const body = Buffer.alloc(ROW_BYTES, 'a document ');
  for (let row = 0; row < databaseMb; row++) insert.run(body);
  database.exec('PRAGMA journal_mode = WAL');
}
