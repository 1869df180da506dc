// Everything on the machine that a preview may have. The same look runs before, during and after the previews.
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { descriptorsOf, groupsOf, mentionsOf, orNone } from '../traces.ts';
import type { Branch } from './branches.ts';
import { linesOf } from './bytes.ts';
import { about, ask, productionOf, run, type Stage } from './stage.ts';

/** The names of what exists, by its kind. */
export type Traces = Readonly<Record<string, readonly string[]>>;
/** The uid of each user that a preview has had. */
export type Users = Map<string, number>;

/** A removal keeps its receipt and its own transaction, and the history keeps what was released. */
const KEPT = /^record (?:operation|receipts|release|transaction)$/;

const linesIn = (file: string): string[] => readFileSync(file, 'utf8').split('\n').filter(Boolean);
const accountsIn = (file: string): [string, number][] =>
  linesIn(file).map((line) => [line.split(':')[0] ?? '', Number(line.split(':')[2])]);

export function noteUsers({ fleet }: Stage, users: Users): void {
  const [directory, uids] = [join(fleet.directory, 'bindings'), new Map(accountsIn('/etc/passwd'))];
  for (const file of readdirSync(directory).filter((name) => name.endsWith('.toml'))) {
    const binding = readFileSync(join(directory, file), 'utf8');
    const user = /^preview_of = /m.test(binding) ? /^user = "(idunn-.*)"/m.exec(binding)?.[1] : undefined;
    if (user !== undefined) users.set(user, uids.get(user) ?? -1);
  }
}

/** The processes of these users. Another fleet may have got a uid since, which is then left out. */
export async function processesOf(users: Users): Promise<{ name: string; rssMiB: number }[]> {
  const uids = new Set(users.values());
  for (const [name, uid] of accountsIn('/etc/passwd')) if (!users.has(name)) uids.delete(uid);
  return (await run('ps', ['-eo', 'uid=,rss=,pid=,comm='])).stdout.split('\n').flatMap((line) => {
    const [uid, rssKiB, ...name] = line.trim().split(/\s+/);
    return uid && uids.has(Number(uid)) ? { name: name.join(' '), rssMiB: Number(rssKiB) / 1_024 } : [];
  });
}

function listeningPorts({ fleet }: Stage): string[] {
  const links = descriptorsOf(fleet);
  return ['tcp', 'tcp6']
    .flatMap((table) => orNone(() => linesIn(`/proc/net/${table}`)))
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[3] === '0A' && links.includes(`socket:[${fields[9]}]`))
    .map((fields) => String(Number.parseInt(fields[1]?.split(':')[1] ?? '', 16)));
}

export async function tracesOf(stage: Stage, branches: readonly Branch[], users: Users): Promise<Traces> {
  const { fleet } = stage;
  const previews = branches.flatMap(({ preview }) => preview ?? []);
  const paths = (await linesOf('find', fleet.work)).map((path) => relative(fleet.work, path));
  const isOwn = (path: string): boolean =>
    /^(?:fleet\/data\/[^/]+$|releases\/\.[a-z-]*copies\/)/.test(path) ||
    previews.some(({ target }) => path.includes(target));
  const mentions = previews.flatMap(({ target }) =>
    mentionsOf(fleet, target).flatMap((line) => (KEPT.test(line) ? [] : `${target}: ${line}`)),
  );
  const named = (file: string): string[] => accountsIn(file).flatMap(([name]) => (users.has(name) ? name : []));
  const routes = [];
  // A route asks for its password, and does not wake its preview for that.
  for (const { site } of previews)
    if (!/ answered 404|TLS|SSL|ECONNRESET/.test(await ask(stage, { host: site.host }, '/version').catch(String)))
      routes.push(site.host);
  return {
    bindings: paths.filter((path) => path.startsWith('fleet/bindings/')),
    users: named('/etc/passwd'),
    groups: named('/etc/group'),
    files: paths.filter(isOwn),
    processes: (await processesOf(users)).map(({ name }) => name),
    controlGroups: groupsOf(fleet),
    ports: listeningPorts(stage),
    routes,
    secrets: mentions.filter((line) => line.includes('secret')),
    records: mentions.filter((line) => !line.includes('secret')),
    // A preview's own databases and roles are files of its own server.
    databasesAndRoles: (await about(stage, productionOf('till'))).catalog,
  };
}

export const newSince = (before: Traces, now: Traces): Traces =>
  Object.fromEntries(
    Object.entries(now).map(([kind, all]) => [kind, all.filter((one) => !before[kind]?.includes(one))]),
  );

export const listed = (traces: Traces): string[] =>
  Object.entries(traces).flatMap(([kind, all]) => all.map((one) => `${kind}: ${one}`));
