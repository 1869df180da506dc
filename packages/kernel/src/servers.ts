// Names, versions and backup files of the database servers that Idunn runs beside an app.

import { type Refusal, refusal } from './refusal.ts';
import { SERVER_KINDS, SERVERS, type ServerProduct } from './server-kinds.ts';

/** The secret of a server's binding that holds its password. */
export const SERVER_PASSWORD = 'password';

/** The only file in the backup of a running Redis. A server that finds no files of its own starts from it. */
export const SERVER_SNAPSHOT = 'snapshot.rdb';

/**
 * Where `backup --to` puts the backup of an app's server. The server's name comes last, so that `*.tar.gz` in a script
 * matches only the app's backup.
 */
export const snapshotBeside = (backup: string, server: string): string => `${backup}.${server}`;

export interface PartBackup {
  readonly target: string;
  readonly file: string | null;
}

interface AppBackups {
  readonly backups: readonly { readonly file: string; readonly parts?: readonly PartBackup[] }[];
  readonly partsWithData?: readonly string[];
}

/**
 * Finds the backup of each part of an app that has data of its own. It looks in the listing, and then beside the app's
 * backup `file`. A part without a backup gets `file: null`.
 */
export function partBackups(
  listed: AppBackups,
  file: string,
  exists: (file: string) => boolean,
): readonly PartBackup[] {
  const { backups, partsWithData = backups[0]?.parts?.map((part) => part.target) ?? [] } = listed;
  const listedParts = backups.find((backup) => backup.file === file)?.parts;
  return partsWithData.map((target) => {
    const beside = snapshotBeside(file, target);
    return {
      target,
      file: listedParts?.find((part) => part.target === target)?.file ?? (exists(beside) ? beside : null),
    };
  });
}

/** Redis refuses writes above this, unless `SERVER_OPTIONS` has another `--maxmemory`. */
export const SERVER_MEMORY_LIMIT = '256mb';

export interface NamedServer {
  readonly kind: ServerProduct;
  readonly version?: string | undefined;
}

/** Reads `redis` or `postgres:17`. Returns `null` for any other text. */
export function parseServer(text: string | undefined): NamedServer | null {
  const [, name, version] = /^([a-z]+)(?::(\d{1,4}(?:\.\d{1,4}){0,2}))?$/.exec(text ?? '') ?? [];
  const kind = SERVER_KINDS.find((candidate) => candidate === name);
  return kind === undefined ? null : { kind, version };
}

/** The version that a binding asks for; `null` for a packaged server. */
export const versionOfServer = ({ kind, version }: NamedServer): string | null =>
  version ?? SERVERS[kind].unnamedVersion;

export const majorOfServer = (kind: ServerProduct, version: string): string =>
  version.split('.', SERVERS[kind].majorNumbers).join('.');

type MajorChange = Readonly<Record<'app' | 'target' | 'old' | 'wanted', string>> & { readonly kind: ServerProduct };

export function otherMajor({ app, target, kind, old, wanted }: MajorChange): Refusal {
  const { title, store } = SERVERS[kind];
  const add = `idunn add ${kind} ${wanted} --to ${app} --replace`;
  const way =
    store === null
      ? `Let its queues run empty. Then run idunn down ${app}, ${add} and idunn up ${app}.`
      : `Run idunn down ${app}, idunn backup ${app}, ${add}, idunn restore ${app} --latest and idunn up ${app}.`;
  const reason = `${target} has the files of ${title} ${old}, on which version ${wanted} must not start.`;
  return refusal('provider-incompatible', reason, { remedy: `${way} The old files stay until you delete them.` });
}
