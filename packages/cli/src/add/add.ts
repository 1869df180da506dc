import { type Answer, answered, declined } from '@idunn/client';
import { RECIPE, serverVariables, withReleaseCommand } from '@idunn/init';
import { shellQuoted } from '@idunn/install/shell';
import { sudoCaller } from '@idunn/install/system';
import { messageOf, type NamedServer, SERVERS } from '@idunn/kernel';
import { type Context, openContext, refuse, stayOnMember } from '../context.ts';
import { up } from '../deploy/up.ts';
import type { UpOptions } from '../deploy/up-options.ts';
import { groupsOfDaemon } from '../doctor/programs.ts';
import { down as takeDown } from '../down/down.ts';
import type { Environment } from '../edge/environment.ts';
import { readPrograms } from '../edge/repository.ts';
import { EXIT } from '../exit.ts';
import { offerDaemon } from '../fleet/offer-daemon.ts';
import { targetIn, textAt } from '../init/again.ts';
import { bindingFileOf } from '../init/drafts.ts';
import { openWorkTree, type WorkTree } from '../init/work-tree.ts';
import { grantOnMachine } from '../machines/grant.ts';
import { printJson, printLines } from '../render/print.ts';
import { signsOf } from '../render/style.ts';
import { createUsers, setUpFleet } from '../setup/target-users.ts';
import { reportForProject } from './project.ts';

export interface AddOptions extends UpOptions {
  readonly variable?: readonly string[];
  readonly port?: number;
  readonly replace?: boolean;
}

/**
 * `idunn add KIND`. The daemon writes the bindings in two steps. Between them, this command deploys the server, so that
 * it can show the progress.
 */
export async function addServer(environment: Environment, app: string, server: NamedServer, options: AddOptions) {
  const context = await openContext(environment, options);
  const exit = !context.ok
    ? context
    : await add(context.value, app, server, options).catch((error: unknown) => {
        const remedy = 'Correct that, and run the command again.';
        return declined('init-not-written', messageOf(error), remedy);
      });
  return exit.ok ? exit.value : refuse(environment, options.json ?? false, exit.refusal);
}

/**
 * Collects what the daemon needs from the app's work tree. For a database, it adds a migration command to the recipe.
 */
async function treeFor(environment: Environment, here: WorkTree, { kind }: NamedServer, options: AddOptions) {
  const programs = await readPrograms((name) => environment.variable(name));
  const facts = { ...here.facts, ...programs, ...(await groupsOfDaemon(await setUpFleet(environment, options))) };
  const recipe = here.recipe ?? '';
  return {
    recipe: SERVERS[kind].store === null ? recipe : withReleaseCommand(recipe, facts),
    found: serverVariables(facts, kind, kind),
  };
}

async function add(context: Context, app: string, named: NamedServer, options: AddOptions): Promise<Answer<number>> {
  const { environment, client, located, json, style } = context;
  const noDaemon = await offerDaemon(context, options);
  if (noDaemon !== null) return { ok: false, refusal: noDaemon };

  const fileOf = (target: string): string => bindingFileOf(located.directory, target);
  const opened = environment.caller ? answered(environment.caller.workTree) : await openWorkTree(environment);
  const here = opened.ok && opened.value && targetIn(opened.value.recipe) === app ? opened.value : null;
  const [{ kind, version }, { variable = [], replace = false, port, reason }] = [named, options];
  const tree = here && (await treeFor(environment, here, named, options));
  const request = { kind, variables: [...variable], ...(version && { version }), ...(reason && { reason }) };
  const runStep = (step: 'prepare' | 'link' | 'undo') =>
    client.addServer(app, { ...request, operator: { step, replace, tree, ...(port && { port }) } });

  const prepared = await runStep('prepare');
  if (!prepared.ok) return prepared;

  const flag = located.by === '--fleet' ? ` --fleet ${shellQuoted(located.directory)}` : '';
  const idunn = environment.caller?.idunn ?? `${sudoCaller(environment) === null ? '' : 'sudo '}idunn${flag}`;
  if (prepared.value.project !== undefined) {
    reportForProject(context, { target: app, idunn }, prepared.value, prepared.value.project);
    return answered(EXIT.done);
  }

  const { server: target, machine, variables, recipe, changed, isNew, startsEmpty, moved } = prepared.value;
  const created = environment.root ? await createUsers(environment, located.directory, target) : answered(null);
  if (!created.ok) return created;
  const granted = machine === undefined ? answered(null) : await grantOnMachine(context, machine, [target], options);
  if (!granted.ok) return runStep('undo').then(() => granted);

  // With --json, the output is one document, and the progress goes to standard error.
  const output = json ? { ...environment, out: environment.err } : environment;
  stayOnMember(environment, output);
  // The server's port must not reach `up`, which would take it for the port of a Compose project.
  const { port: _, ...forUp } = options;
  let exit = moved ? await takeDown(output, target, options) : EXIT.done;
  if (exit === EXIT.done) exit = await up(output, target, { ...forUp, ...(moved && { newState: true }) });
  if (exit === EXIT.going) return answered(exit);
  if (exit !== EXIT.done) {
    const undone = await runStep('undo');
    if (!undone.ok) return undone;
    const back = isNew ? `idunn remove ${target}, and delete ${fileOf(target)}` : `idunn up ${target}`;
    const way = `Correct that, and run the command again. To go back, run ${back}.`;
    const why = { code: 'provider-missing', reason: `${target} did not start, so ${app} is as it was`, remedy: way };
    refuse(environment, json, why);
    return answered(exit);
  }

  const linked = await runStep('link');
  if (!linked.ok) return linked;
  const isEdited = here !== null && recipe !== null;
  if (isEdited) await here.writeRecipe(recipe.text);
  const written = [...changed.map(fileOf), ...(isEdited ? [RECIPE] : [])];

  const from = !environment.caller && /^push = true/m.test((await textAt(fileOf(app))) ?? '') ? ' --from .' : '';
  const { title } = SERVERS[kind];
  const notes = [
    ...prepared.value.notes,
    ...(isEdited && tree?.recipe !== here.recipe ? ['Each deployment now runs the recipe’s [release_command].'] : []),
    ...(startsEmpty ? [`The database is empty. idunn restore ${app} --from FILE loads a dump after the next up.`] : []),
    ...(moved ? [`It is empty. The old files are in ${moved.from}, until you delete them.`] : []),
  ];
  const force = here?.facts.recipeIgnoredBy === undefined ? '' : '-f ';
  const next = [
    ...(moved?.owners ?? []).map((owner) => `${idunn} restore ${owner} --latest`),
    ...(isEdited ? [`git add ${force}${RECIPE}`, `git commit -m "Keep the data of ${app} in ${title}"`] : []),
    ...(isEdited || moved || changed.includes(app)
      ? [`${idunn} up ${app}${from}${startsEmpty ? ' --new-state' : ''}`]
      : []),
  ];

  const yes = style.good(signsOf(style).yes);
  const lines = [
    '',
    ...written.map((path) => `${yes} wrote ${path}`),
    `${yes} ${title} runs as ${target}, and ${app} finds it in ${variables.join(', ')}`,
    ...notes.map((note) => `  ${note}`),
    ...(next.length === 0 ? [] : ['', style.bold('Next'), ...next.map((words) => `  ${words}`)]),
  ];
  const report = { schema: 'idunn.add/v1', target: app, server: target, written, variables, notes, next };
  if (json) printJson(environment, report);
  else printLines(environment.out, lines);
  return answered(EXIT.done);
}
