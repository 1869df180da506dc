import { existsSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Answer } from '@idunn/client';
import { type Doubt, isInterpreter } from '@idunn/init';
import type { Look } from '@idunn/install/adopt';
import { addressOf, commandOf, decline, proposeFor, proposeStores, unsupported } from '@idunn/install/adopt';
import { placeInFleet } from '@idunn/install/setup';
import { controlGroups } from '../doctor/programs.ts';
import type { Environment } from '../edge/environment.ts';
import type { InitReport } from '../init/render.ts';
import { recipeIn } from '../init/work-tree.ts';
import { writeProposal } from '../init/write-proposal.ts';
import { setUpFleet } from '../setup/target-users.ts';
import type { AdoptOptions } from './look.ts';

/** Writes recipe and binding for a unit that has no target yet, as `idunn init` does. It does not touch the unit. */
export async function writeFiles(
  environment: Environment,
  { service, data, named, directory, owner, facts: repositoryFacts }: Look,
  wanted: { readonly target: string; readonly start: readonly string[] },
  options: AdoptOptions,
): Promise<Answer<InitReport>> {
  const { unit, properties, executable } = service;
  const { target } = wanted;
  if (!repositoryFacts.ok) {
    const remedy = 'Idunn deploys commits. Commit the program on a branch there, or name its clone with --repository.';
    return { ok: false, refusal: { ...repositoryFacts.refusal, remedy } };
  }
  const listen = addressOf(service, options.port);
  if (!listen.ok) return listen;

  const setUp = await setUpFleet(environment, options);
  // A dynamic user exists only while its unit runs, so the target gets one of its own.
  const isDynamic = properties['DynamicUser'] === 'yes';
  if (isDynamic && setUp === null) {
    return unsupported(`The user of ${unit.name} exists only while the unit runs.`, 'Run idunn setup as root first.');
  }
  const { UID, User = '' } = properties;
  const users = isDynamic ? {} : { users: unit.user || UID === '0' || User === '' ? [] : [User] };
  const groups = setUp === null ? {} : { controlGroups: (await controlGroups(setUp.unit)).verdict === 'good' };

  // Use the interpreter that is running now, which may not be on any PATH.
  const name = basename(executable).replace(/^(python3).*/, '$1');
  const programs = { ...repositoryFacts.value.programs, ...(isInterpreter(name) ? { [name]: executable } : {}) };
  const facts = { ...repositoryFacts.value, ...groups, programs };
  const moved = { listen: listen.value, stores: proposeStores(data, named), paths: data.paths };
  const wishes = { ...wanted, health: options.health ?? null, tcp: options.tcp ?? false };
  const proposed = proposeFor({ service, data, moved, facts, directory }, wishes);
  if (!proposed.ok) return proposed;

  const placed = await placeInFleet(environment, { ...options, port: listen.value.port }, target);
  if (!placed.ok) return placed;
  const { stateRoot: defaultRoot, text, directory: fleet } = placed.value;
  if (environment.root && text === null && statSync(join(fleet, 'fleet.toml')).uid !== 0) {
    return decline('adopt-not-permitted', `The fleet in ${fleet} is not root’s.`);
  }
  // The unit's own files are often in `/srv/TARGET`, so use another root if that directory exists.
  const stateRoot = existsSync(defaultRoot) ? `${defaultRoot}-state` : defaultRoot;
  const { host } = listen.value;
  const place = { ...placed.value, stateRoot, host, trustsLoopback: true, ...users };

  const isForeign = environment.root && owner.uid !== 0;
  const doubts = [...proposed.value.doubts, ...(isForeign ? [foreignOrigin(facts.repository, owner.uid, fleet)] : [])];
  const site = {
    directory,
    facts,
    fleet: place,
    createsUsers: isDynamic && setUp?.unit.manager === 'system',
    isAdopted: true,
    ...(await recipeIn(directory, isForeign ? owner : undefined)),
  };
  const report = await writeProposal(environment, { ...proposed.value, doubts }, site, options.print === true);
  if (!report.ok) return report;

  // Git refuses to run as root in another user's repository.
  const asOwner = (words: string): string =>
    isForeign && words.startsWith('git ') ? `sudo -u '#${owner.uid}' ${words}` : words;
  // Drop the last three suggestions, `try`, `plan` and `up`: they are for a service that does not run yet.
  const next = [...report.value.next.slice(0, -3).map(asOwner), repeatCommand(commandOf(unit), place.flag, options)];
  return { ok: true, value: { ...report.value, next } };
}

const foreignOrigin = (repository: string, uid: number, fleet: string): Doubt => ({
  what: `${repository} belongs to user ${uid}, and root's daemon reads only the repositories of listed users`,
  remedy: `Add that user's name to origin_owners under [source] in ${join(fleet, 'fleet.toml')}.`,
});

const repeatCommand = (command: string, fleet: string | null, { target, store = [] }: AdoptOptions): string =>
  [
    command,
    ...(fleet === null ? [] : [`--fleet ${fleet}`]),
    ...(target === undefined ? [] : [`--target ${target}`]),
    ...store.map(([id, path]) => `--store ${id}=${path}`),
  ].join(' ');
