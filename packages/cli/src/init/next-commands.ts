import { createClient, fleetDirectories, operatorSocket } from '@idunn/client';
import type { ServersToAdd } from '@idunn/init';
import { shellLine } from '@idunn/install/shell';
import { sudoCaller } from '@idunn/install/system';
import type { Environment } from '../edge/environment.ts';
import { askedOf, type PartDraft, type ProposalPlace } from './drafts.ts';
import type { InitReport } from './render.ts';
import { valueCommands } from './value-commands.ts';

/** What to run next, as argv lines that can be pasted. */
export async function nextCommands(
  environment: Environment,
  { directory, fleet, facts }: ProposalPlace,
  changed: InitReport['files'],
  drafts: readonly [PartDraft, ...PartDraft[]],
  lacksSecrets: boolean,
  servers: ServersToAdd,
): Promise<Pick<InitReport, 'next' | 'postgres' | 'asWritten'>> {
  const [{ proposal, wiring, recipe, binding }] = drafts;
  const paths = changed.map(({ path }) => path);
  const [{ target }, push] = [proposal, fleet.push === true && drafts.some((one) => one.recipe !== null)];
  const needsServer = 'postgres' in proposal && !wiring?.servers?.some(({ kind }) => kind === 'postgres');

  const inTree = paths.filter((path) => path.startsWith(`${directory}/`) && !path.startsWith(`${fleet.directory}/`));
  const toAdd = shellLine(inTree.map((path) => path.slice(directory.length + 1)));
  const force = facts.recipeIgnoredBy === undefined ? '' : '-f ';
  const isHere = directory === environment.directory;
  const at = isHere ? '' : ` -C ${shellLine([directory])}`;
  // In a repository that remembers its server, the commands push by themselves.
  const isImplied = isHere && environment.caller?.idunn === 'idunn';
  const from = push && !isImplied ? ` --from ${isHere ? '.' : shellLine([directory])}` : '';

  const flag = fleet.flag === null ? '' : ` --fleet ${shellLine([fleet.flag])}`;
  const idunn = environment.caller?.idunn ?? `${sudoCaller(environment) === null ? '' : 'sudo '}idunn${flag}`;
  const isDaemonRunning = fleet.text === null && (await daemonAnswers(environment, fleet.directory));
  const daemon = isDaemonRunning ? [] : [`${idunn} daemon --detach`];
  const adds = servers.kinds.map((kind) => `${idunn} add ${kind}${isHere ? '' : ` --to ${target}`}`);
  const needsValue = ({ name }: { readonly name: string }): boolean => !servers.variables.includes(name);

  const next = [
    // `add` comes before the commit, because it may change the recipe.
    ...(adds.length === 0 ? [] : [...daemon, ...adds]),
    ...(toAdd === '' ? [] : [`git${at} add ${force}${toAdd}`, `git${at} commit -m "Say how ${target} is deployed"`]),
    ...(adds.length === 0 ? daemon : []),
    ...(lacksSecrets ? [`idunn ${shellLine(environment.argv)}`] : []),
    ...drafts.flatMap((draft) => valueCommands(idunn, draft.proposal.target, askedOf(draft).filter(needsValue))),
    ...(proposal.kind === 'static' || recipe === null
      ? []
      : [`${idunn} try${isHere ? '' : ` --repository ${shellLine([directory])}`}`]),
    servers.needsSetup ? `${idunn} postgres setup ${target}` : `${idunn} plan ${target}${from}`,
    `${idunn} up ${target}${from}`,
  ];

  const files = wiring?.partlyTranslated?.flatMap((file) => ['--compose', file]);
  // Only a first run suggests running the compose files as written. A second run has chosen the translation.
  const other = files && binding.before === null && { asWritten: `${idunn} up ${target} ${shellLine(files)}` };
  if (!needsServer) return { next, ...other };
  const postgres = {
    hosted: `${idunn} secret set ${target} postgres`,
    existingData: `${idunn} restore ${target} --from ${target}.dump`,
    unmanaged: `${idunn} init --no-postgres --overwrite`,
  };
  return { next, postgres, ...other };
}

async function daemonAnswers(environment: Environment, fleet: string): Promise<boolean> {
  const { root, home } = environment;
  const directories = await fleetDirectories(fleet, { root, home, variable: (name) => environment.variable(name) });
  return directories.ok && (await createClient(operatorSocket(directories.value)).version()).ok;
}
