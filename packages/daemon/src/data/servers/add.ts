// Adds a server such as a database to an app, for `idunn add` and for the dashboard. Each step makes its plan from the
// files, so the next step also works after the daemon has restarted.
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Requester } from '@idunn/authority';
import type { AddServerRequest } from '@idunn/client';
import { FALLBACK_RECIPE, isFromGit } from '@idunn/config';
import {
  type AdditionOrder,
  addition,
  chooseServer,
  firstPortOf,
  isUnusedServer,
  serverBinding,
  uniqueUser,
  whyNotInstalled,
} from '@idunn/init';
import {
  digestBytes,
  messageOf,
  type Outcome,
  ok,
  type Refusal,
  refusal,
  refused,
  replaceFile,
  risingId,
  type Turns,
} from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { rewriteBinding, sourceRequest } from '@idunn/release';
import type { ApiParts } from '../../access/api/deps.ts';
import type { ApiReply } from '../../access/api/serve.ts';
import { grantBinding, makeStateDirectories, recordGrant, resultOf } from '../../apps/new-service/add.ts';
import type { DraftDeps } from '../../apps/new-service/draft.ts';
import { servedLast } from '../../deploy/verify/dossier.ts';
import { addToProject } from '../../projects/add-server.ts';
import { prepareOnAgent, serverMachine } from './machine.ts';
import { whyNotMoved } from './move.ts';
import { dataInSqlite } from './sqlite-data.ts';

const FETCH_MS = 60_000;
const ENTRIES_LIMIT = 500;

/** The servers that this daemon is adding, or has failed to add. After a restart, adding one again completes it. */
export type ServerAdditions = Map<string, 'adding' | Refusal>;

type Deps = DraftDeps & Readonly<{ parts: ApiParts; additions: ServerAdditions; turns: Turns }>;
type ServerRequest = AddServerRequest & Readonly<{ app: string; by: Requester }>;
type Step = 'prepare' | 'link' | 'undo';
type Plan = Extract<Awaited<ReturnType<typeof planServer>>, { ok: true }>['value'];

/**
 * The binding text to put back if the server fails to start. It is not put back once the new version has written files
 * into the directory `unlessFilesIn`.
 */
type Undo = Readonly<{ text: string; unlessFilesIn: string | null }>;

const fileOf = ({ context }: Deps, name: string): string => join(context.fleet.directory, 'bindings', name);
const undoFileOf = (deps: Deps, target: string): string => fileOf(deps, `.${target}.undo`);

function notWritten(error: unknown): Outcome<never> {
  const remedy = 'Correct that, and add the server again. Idunn edits only tables that have a [header].';
  return refused(refusal('init-not-written', messageOf(error), { remedy }));
}

/**
 * `idunn add` sets `request.operator`, and asks for one step at a time. For the dashboard, this takes all steps, but
 * answers as soon as the server has a binding, because the download may take minutes. The app's binding changes only
 * once the server runs.
 */
export async function addServer(deps: Deps, request: ServerRequest): Promise<Outcome<ApiReply<'addServer'>>> {
  const { additions, turns, context } = deps;
  await context.fleet.read();
  const bound = context.fleet.last.fleet.bindings.get(request.app);
  if (bound?.binding.compose !== undefined) return addToProject(deps, bound, request).catch(notWritten);
  const result = await takeStep(deps, request, request.operator?.step ?? 'prepare').catch(notWritten);
  if (!result.ok) return result;
  const target = result.value.server;
  if (additions.get(target) === 'adding') return result;
  additions.delete(target);
  if (request.operator) return result;

  additions.set(target, 'adding');
  // The page cannot grant anything on another machine.
  void prepareOnAgent(deps, target, `Run idunn add ${request.kind} --to ${request.app}, which asks for that.`)
    .then((prepared) => (prepared.ok ? startServer(deps, target, request.by) : prepared))
    .then(async (started) => {
      const ended = await turns.take('drafts', () => takeStep(deps, request, started.ok ? 'link' : 'undo'));
      return started.ok ? ended : started;
    })
    .catch(notWritten)
    .then((linked) => (linked.ok ? additions.delete(target) : additions.set(target, linked.refusal)));
  return result;
}

async function takeStep(deps: Deps, request: ServerRequest, step: Step) {
  const planned = await planServer(deps, request, step);
  if (!planned.ok) return planned;
  const done = await { prepare, link, undo }[step](deps, request, planned.value);
  return done.ok ? ok(planned.value.answer) : done;
}

/**
 * Works out the new bindings of the server and the app. After `prepare`, the server's binding is already the requested
 * one, so the later steps do not check it again.
 */
async function planServer({ context, drivers, parts }: Deps, request: ServerRequest, step: Step) {
  const [{ app, kind, version, operator }, { directory }] = [request, context.fleet];
  await context.fleet.read();
  const { bindings } = context.fleet.last.fleet;
  const bound = bindings.get(app);
  if (bound === undefined) return refused(refusal('target-not-bound', `No valid binding names ${app}.`));
  const machine = await serverMachine({ context, drivers }, bound.binding);
  if (!machine.ok) return machine;

  const [{ source }, { node, isRoot }] = [bound.binding, machine.value];
  const head = sourceRequest(bound.binding, source.selection, source.commit ?? null);
  const fetches = !operator && step !== 'undo' && isFromGit(source);
  const commit = fetches ? await drivers.source.resolve(head, AbortSignal.timeout(FETCH_MS)) : null;
  if (commit?.ok === false) return commit;
  const isCommitted = commit !== null && commit.value.facts.recipePath !== FALLBACK_RECIPE;
  const targets = await parts.engine.targets();
  const served = (await servedLast(context.store, app))?.plan.state ?? null;
  const dataRoot = (served ?? bound.binding.state)?.root;
  const isGone = served !== null && (await parts.engine.whyStateGone(app, served)) !== null;

  const order: AdditionOrder = {
    ...request,
    bindings: new Map([...bindings].map(([name, { document }]) => [name, document.text])),
    tree: isCommitted ? { recipe: Buffer.from(commit.value.recipe, 'base64').toString() } : null,
    secrets: (await context.secrets.list(app)).map(({ name }) => name),
    replace: false,
    running: targets.flatMap((one) => (one.admitted || one.down?.asleep ? one.target : [])),
    isUnused: step === 'prepare' ? isUnusedServer(targets) : () => true,
    dataIn(path) {
      if (step === 'undo' || dataRoot === undefined) return null;
      if (isGone) return 'has gone missing';
      return node === undefined ? dataInSqlite(dataRoot, path) : served && `may have data on ${node}`;
    },
    ...operator,
  };

  const command = ['idunn add', kind, version ?? [], '--to', app].flat().join(' ');
  const advice = (remedy: string) => (operator ? remedy : remedy.replace('add --replace', `run ${command} --replace`));
  const declined = (why: { code: string; reason: string; remedy: string }): Outcome<never> =>
    refused(refusal(why.code as Refusal['code'], why.reason, { remedy: advice(why.remedy) }));
  const chosen = whyNotInstalled(request, node === undefined) ?? chooseServer(order);
  if (!chosen.ok) return declined(chosen.refusal);
  const { target, text, unused, moved = null } = chosen.value;
  const obstacle = moved && (await whyNotMoved(parts.backups, targets, moved, machine.value));
  if (obstacle?.ok === false) return declined(obstacle.refusal);

  const [stateRoot, appRoot] = [machine.value.rootOf(target), machine.value.rootOf(app)];
  const users = text === null && isRoot ? [uniqueUser(directory, target)] : [];
  const port = await machine.value.freePort(firstPortOf(request));
  const inRegion = bound.binding.region !== undefined;
  const usual = { ...chosen.value, kind, app, node, inRegion, stateRoot, port, user: users[0] };
  const files = addition(order, { ...usual, version, port: order.port ?? port }, appRoot);
  if (!files.ok) return declined(files.refusal);
  const { server, binding, variables, notes, recipe: edited, isNewDatabase } = files.value;
  const [before, isNew] = [order.bindings.get(target), text === null || unused !== undefined];
  const remedy = `To go on with it, run ${command}.`;
  if (!operator && text !== before && !isNew)
    return declined({ code: 'init-exists', reason: `${target} has another version`, remedy });

  const directories = text === null ? [stateRoot] : moved ? [moved.to] : [];
  const appDirectories = bound.binding.state?.root === undefined && isNewDatabase ? [appRoot] : [];
  // The directories follow from the service's name, which must not expose existing data, such as /srv/www, to a user of
  // the dashboard.
  for (const root of operator ? [] : [...directories, ...appDirectories]) {
    if (await machine.value.hasFilesIn(root))
      return declined({ code: 'init-exists', reason: `${root} is there already, and not empty`, remedy });
  }

  const { admitted, down } = targets.find((one) => one.target === app) ?? {};
  const answer: ApiReply<'addServer'> = {
    schema: 'idunn.server-added/v1',
    server: target,
    ...(node !== undefined && { machine: node }),
    variables,
    notes,
    recipe: !edited || edited.trim() === order.tree?.recipe.trim() ? null : { path: source.recipe, text: edited },
    changed: [...(text === before ? [] : [target]), ...(binding === bound.document.text ? [] : [app])],
    isNew,
    startsEmpty: isNewDatabase && Boolean(admitted ?? down?.revision),
    moved: moved && { from: moved.from, owners: moved.owners },
  };
  const undo: Undo = { text: before ?? serverBinding(usual).text, unlessFilesIn: isNew ? (unused ?? stateRoot) : null };
  const localNeeds =
    node === undefined ? { users, directories, appDirectories } : { users: [], directories: [], appDirectories: [] };
  return ok({ target, text: text ?? server, before, undo, bound, binding, answer, ...localNeeds });
}

/** Writes the undo file, and then the server's binding. */
async function prepare(deps: Deps, { by, operator }: ServerRequest, plan: Plan): Promise<Outcome<unknown>> {
  const { target, text, before, directories } = plan;
  if (!operator && deps.additions.get(target) === 'adding') return ok('begun');
  if (text === before && (await wasInterrupted(deps, target))) return ok('unchanged');
  const saved = await replaceFile(undoFileOf(deps, target), JSON.stringify(plan.undo));
  if (saved.kind === 'failed') return notWritten(saved.because);
  if (text === before) return ok('unchanged');
  if (before !== undefined)
    return makeStateDirectories(directories).then(() => rewrite(deps, by, target, before, text));
  // `idunn add` creates the user itself, because it also records that for `idunn setup --remove`. In a region, that
  // command may run on another member.
  const users = operator && plan.bound.binding.region === undefined ? [] : plan.users;
  const binding = { path: fileOf(deps, `${target}.toml`), text };
  const grant = { target, binding, users, directories, replaces: false };
  return grantBinding(deps.context, grant, { digest: digestBytes(text) }, by);
}

/** Whether the server has not started since an earlier `prepare`. The undo file of that step must then be kept. */
async function wasInterrupted(deps: Deps, target: string): Promise<boolean> {
  const undoFile = await stat(undoFileOf(deps, target)).catch(() => null);
  if (undoFile === null) return false;
  const entries = await deps.parts.history({ subject: target, limit: ENTRIES_LIMIT });
  const earlier = entries.find(({ kind, atMs }) => kind === 'target.admitted' || atMs < undoFile.mtimeMs);
  return earlier === undefined ? entries.length < ENTRIES_LIMIT : earlier.atMs < undoFile.mtimeMs;
}

/**
 * Puts the server's binding back after a failed start, so that a bad version or port does not stay in it. The new
 * binding stays if the server's only files are those of the new version.
 */
async function undo(deps: Deps, { by }: ServerRequest, { target }: Plan): Promise<Outcome<unknown>> {
  const file = undoFileOf(deps, target);
  const { text, unlessFilesIn } = JSON.parse(await readFile(file, 'utf8')) as Undo;
  const before = await readFile(fileOf(deps, `${target}.toml`), 'utf8');
  await removeTree(file);
  const stays = text === before || (unlessFilesIn !== null && !isUnusedServer([])(target, unlessFilesIn));
  return stays ? ok('unchanged') : rewrite(deps, by, target, before, text);
}

/** Writes the app's binding with its link to the server. */
async function link(deps: Deps, { app, by }: ServerRequest, plan: Plan): Promise<Outcome<unknown>> {
  const { target, bound, binding } = plan;
  await removeTree(undoFileOf(deps, target));
  if (binding === bound.document.text) return ok('unchanged');
  await makeStateDirectories(plan.appDirectories);
  const written = await rewriteBinding(bound, binding);
  if (!written.ok) return written;
  const body = { name: target, before: digestBytes(bound.document.text), digest: digestBytes(binding) };
  await recordGrant(deps.context, by, { kind: 'server.added', subject: app, body });
  // The app may now need its first data directory. A refusal is ignored here, because the next deployment repeats it.
  await prepareOnAgent(deps, app, `Run idunn up ${app}.`);
  return ok(await deps.context.fleet.read());
}

async function rewrite(deps: Deps, by: Requester, target: string, before: string, text: string) {
  const entry = { kind: 'server.changed', subject: target, body: { digest: digestBytes(text) } };
  await recordGrant(deps.context, by, entry);
  const written = await rewriteBinding({ document: { file: fileOf(deps, `${target}.toml`), text: before } }, text);
  return written.ok ? ok(await deps.context.fleet.read()) : written;
}

async function startServer(
  { context: { machine }, parts: { engine } }: Deps,
  target: string,
  by: Requester,
): Promise<Outcome<unknown>> {
  if ((await engine.target(target))?.admitted) return ok('running');
  const operationId = risingId(machine.ids, machine.clock, 'op');
  const receipt = await engine.submit({ kind: 'up', target, ref: null, operationId, ...by });
  if (!receipt.ok) return receipt;
  const result = await resultOf(engine, receipt.value.transaction);
  return result?.outcome === 'admitted'
    ? receipt
    : refused(result?.refusal ?? refusal('provider-missing', `${target} did not start.`));
}
