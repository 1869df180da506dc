import { join } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import {
  type AdditionOrder,
  addition,
  chooseServer,
  firstPortOf,
  freePort,
  isUnusedServer,
  RECIPE,
  serverBinding,
  whyNotInstalled,
} from '@idunn/init';
import { placeInFleet } from '@idunn/install/setup';
import { shellQuoted } from '@idunn/install/shell';
import { makeOwnDirectory, replaceFile, sudoCaller, writeOnce } from '@idunn/install/system';
import { messageOf, type NamedServer, SERVERS } from '@idunn/kernel';
import { boundTargets } from '../bound.ts';
import { type Context, openContext, refuse } from '../context.ts';
import { type UpOptions, up } from '../deploy/up.ts';
import { down as takeDown } from '../down/down.ts';
import type { Environment } from '../edge/environment.ts';
import { readPrograms } from '../edge/repository.ts';
import { EXIT } from '../exit.ts';
import { offerDaemon } from '../fleet/offer-daemon.ts';
import { targetIn, textAt } from '../init/again.ts';
import { bindingFileOf } from '../init/drafts.ts';
import { openWorkTree } from '../init/work-tree.ts';
import { printJson, printLines } from '../render/print.ts';
import { signsOf } from '../render/style.ts';
import { chooseUsers, createUsers } from '../setup/target-users.ts';
import { whyNotMoved } from './move.ts';

export interface AddOptions extends UpOptions {
  readonly variable?: readonly string[];
  readonly port?: number;
  readonly replace?: boolean;
}

/** `idunn add KIND`: starts the server first, so that the app's files change only once it runs. */
export async function addServer(environment: Environment, app: string, server: NamedServer, options: AddOptions) {
  const context = await openContext(environment, options);
  const exit = !context.ok
    ? context
    : await add(context.value, app, server, options).catch((error: unknown) => {
        const remedy = 'Correct that, and run the command again. It edits only tables that have a [header].';
        return declined('init-not-written', messageOf(error), remedy);
      });
  return exit.ok ? exit.value : refuse(environment, options.json ?? false, exit.refusal);
}

async function add(context: Context, app: string, named: NamedServer, options: AddOptions): Promise<Answer<number>> {
  const { environment, client, located, json, style } = context;
  const noDaemon = await offerDaemon(context, options);
  if (noDaemon !== null) return { ok: false, refusal: noDaemon };
  const fileOf = (target: string): string => bindingFileOf(located.directory, target);
  const read = await readOrder(context, app, named, options);
  if (!read.ok) return read;
  const { order, tree, targets } = read.value;
  const chosen = chooseServer(order);
  if (!chosen.ok) return chosen;
  const { target, text, moved, unused } = chosen.value;
  const obstacle = (moved && (await whyNotMoved(client, targets, moved))) ?? whyNotInstalled(named);
  if (obstacle) return obstacle;
  const place = (name: string) => placeInFleet(environment, { fleet: located.directory, port: 0 }, name);
  const [own, theirs] = [await place(target), await place(app)];
  if (!own.ok) return own;
  if (!theirs.ok) return theirs;
  const port = await freePort(join(located.directory, 'bindings'), firstPortOf(named));
  const [user] = environment.root ? await chooseUsers(located.directory, target, false) : [];
  const { stateRoot } = own.value;
  const usual = { ...chosen.value, kind: named.kind, app, stateRoot, port, user };
  const files = addition(order, { ...usual, ...named, port: options.port ?? port }, theirs.value.stateRoot);
  if (!files.ok) return files;
  const { server, binding, recipe, variables, isNewDatabase } = files.value;

  const written: string[] = [];
  const write = async (name: string, next: string, root: string): Promise<void> => {
    const before = order.bindings.get(name);
    if (next === before) return;
    if (next.includes(`"${root}"`) && before?.includes(`"${root}"`) !== true) await makeOwnDirectory(root);
    await (before === undefined ? writeOnce(fileOf(name), next) : replaceFile(fileOf(name), next, true));
    written.push(fileOf(name));
  };
  await write(target, text ?? server, moved?.to ?? stateRoot);
  const created = environment.root ? await createUsers(environment, located.directory, target) : answered(null);
  if (!created.ok) return created;
  // With --json, the output is one document, and the progress goes to standard error.
  const shown = json ? { ...environment, out: environment.err } : environment;
  let exit = moved ? await takeDown(shown, target, options) : EXIT.done;
  if (exit === EXIT.done) exit = await up(shown, target, { ...options, ...(moved && { newState: true }) });
  if (exit === EXIT.going) return answered(exit);
  if (exit !== EXIT.done) {
    const before = order.bindings.get(target);
    const isNew = before === undefined || unused !== undefined;
    // A version or port that cannot start must not stay in the binding, unless the only files are of that version.
    if (before !== (text ?? server) && (!isNew || order.isUnused(target, unused ?? stateRoot)))
      await replaceFile(fileOf(target), before ?? serverBinding(usual).text, false);
    const back = isNew ? `idunn remove ${target}, and delete ${fileOf(target)}` : `idunn up ${target}`;
    const way = `Correct that, and run the command again. To go back, run ${back}.`;
    const why = { code: 'provider-missing', reason: `${target} did not start, so ${app} is as it was`, remedy: way };
    refuse(environment, json, why);
    return answered(exit);
  }
  await write(app, binding, theirs.value.stateRoot);
  const isEdited = tree !== null && recipe !== null && recipe !== tree.recipe;
  if (isEdited) await tree.writeRecipe(recipe).then(() => written.push(RECIPE));

  const flag = located.by === '--fleet' ? ` --fleet ${shellQuoted(located.directory)}` : '';
  const idunn = environment.caller?.idunn ?? `${sudoCaller(environment) === null ? '' : 'sudo '}idunn${flag}`;
  const pushes = !environment.caller && /^push = true/m.test(binding) ? ' --from .' : '';
  const { admitted, down } = targets.find((one) => one.target === app) ?? {};
  // An app that has served starts on an empty database only at its operator's word.
  const startsEmpty = isNewDatabase && Boolean(admitted ?? down?.revision);
  const { title } = SERVERS[named.kind];
  const notes = [
    ...files.value.notes,
    ...(startsEmpty ? [`The database is empty. idunn restore ${app} --from FILE loads a dump after the next up.`] : []),
    ...(moved ? [`It is empty. The old files are in ${moved.from}, until you delete them.`] : []),
  ];
  const next = [
    ...(moved?.owners ?? []).map((owner) => `${idunn} restore ${owner} --latest`),
    ...(isEdited ? [`git add ${RECIPE}`, `git commit -m "Keep the data of ${app} in ${title}"`] : []),
    ...(isEdited || moved || written.includes(fileOf(app))
      ? [`${idunn} up ${app}${pushes}${startsEmpty ? ' --new-state' : ''}`]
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

/** What the decisions need to know of the fleet, and of the app's work tree if the command was typed there. */
async function readOrder(context: Context, app: string, named: NamedServer, options: AddOptions) {
  const { environment, client, located } = context;
  const sent = environment.caller?.workTree;
  const opened = environment.caller ? answered(sent) : await openWorkTree(environment);
  const tree = opened.ok && opened.value && targetIn(opened.value.recipe) === app ? opened.value : null;
  const secrets = await client.secrets(app);
  if (!secrets.ok) return secrets;
  const status = await client.status();
  if (!status.ok) return status;
  const { targets } = status.value;
  const bindings = new Map<string, string>();
  for (const one of (await boundTargets(located.directory)) ?? [])
    bindings.set(one, (await textAt(bindingFileOf(located.directory, one))) ?? '');
  const programs = tree && (await readPrograms((name) => environment.variable(name)));
  const order: AdditionOrder = {
    ...named,
    app,
    bindings,
    tree: tree && programs && { recipe: tree.recipe ?? '', facts: { ...tree.facts, ...programs } },
    secrets: secrets.value.secrets.flatMap(({ name, version }) => (version ? name : [])),
    variables: options.variable ?? [],
    replace: options.replace === true,
    running: targets.flatMap((one) => (one.admitted ? one.target : [])),
    port: options.port,
    isUnused: isUnusedServer(targets),
  };
  return answered({ order, tree, targets });
}
