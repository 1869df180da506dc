// Carries out what `idunn add` decides, for a caller without a terminal or a work tree. It never replaces a server.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Requester } from '@idunn/authority';
import type { AddServerRequest } from '@idunn/client';
import {
  type AdditionOrder,
  addition,
  chooseServer,
  firstPortOf,
  freePort,
  isUnusedServer,
  stateRootOf,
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
  risingId,
  SERVERS,
  type Turns,
} from '@idunn/kernel';
import { FALLBACK_RECIPE, isFromGit, rewriteBinding, sourceRequest } from '@idunn/release';
import type { ApiParts } from '../api/deps.ts';
import type { ApiReply } from '../api/serve.ts';
import { grantBinding, makeStateDirectories, recordGrant } from '../new-service/add.ts';
import type { DraftDeps } from '../new-service/draft.ts';

const FETCH_MS = 60_000;

/** The servers that this daemon is adding, or has failed to add. After a restart, adding one again completes it. */
export type ServerAdditions = Map<string, 'adding' | Refusal>;

type Deps = DraftDeps & Readonly<{ parts: ApiParts; additions: ServerAdditions; turns: Turns }>;
type ServerRequest = AddServerRequest & Readonly<{ app: string; by: Requester }>;

const notWritten = (error: unknown): Outcome<never> =>
  refused(refusal('init-not-written', messageOf(error), { remedy: 'Correct that on the machine, and add it again.' }));

/** Answers once the server has a binding, because its download may take minutes. The app changes only once it runs. */
export async function addServer(deps: Deps, given: ServerRequest): Promise<Outcome<ApiReply<'addServer'>>> {
  const { context, additions, turns } = deps;
  // A version that could not start must not stay for the next attempt.
  const version = typeof additions.get(`${given.app}-${given.kind}`) === 'object' && SERVERS[given.kind].version;
  const request = { ...(version && { version }), ...given };
  const planned = await planServer(deps, request).catch(notWritten);
  if (!planned.ok) return planned;
  const {
    target,
    grant,
    files: { variables, notes },
    recipe,
  } = planned.value;
  if (additions.get(target) !== 'adding') {
    const granted =
      grant && (await grantBinding(context, grant, { digest: digestBytes(grant.binding.text) }, request.by));
    if (granted?.ok === false) return granted;
    additions.set(target, 'adding');
    void startServer(deps, target, request.by)
      .then((started) => (started.ok ? turns.take('drafts', () => linkApp(deps, request)) : started))
      .catch(notWritten)
      .then((linked) => (linked.ok ? additions.delete(target) : additions.set(target, linked.refusal)));
  }
  return ok({ schema: 'idunn.server-added/v1', server: target, variables, notes, recipe });
}

async function planServer({ context, drivers, parts }: Deps, request: ServerRequest) {
  const [{ app, kind, version }, { directory }] = [request, context.fleet];
  await context.fleet.read();
  const { bindings } = context.fleet.last.fleet;
  const bound = bindings.get(app);
  if (bound === undefined) return refused(refusal('target-not-bound', `No valid binding names ${app}.`));
  const { source, state } = bound.binding;
  const head = sourceRequest(bound.binding, source.selection, source.commit ?? null);
  const commit = isFromGit(source) ? await drivers.source.resolve(head, AbortSignal.timeout(FETCH_MS)) : null;
  if (commit?.ok === false) return commit;
  const isCommitted = commit !== null && commit.value.facts.recipePath !== FALLBACK_RECIPE;
  const order: AdditionOrder = {
    ...request,
    bindings: new Map([...bindings].map(([name, { document }]) => [name, document.text])),
    tree: isCommitted ? { recipe: Buffer.from(commit.value.recipe, 'base64').toString() } : null,
    secrets: (await context.secrets.list(app)).map(({ name }) => name),
    replace: false,
    running: [],
    isUnused: isUnusedServer(await parts.engine.targets()),
  };
  const command = ['idunn add', kind, version ?? [], '--to', app].flat().join(' ');
  const declined = (why: { code: string; reason: string; remedy: string }): Outcome<never> =>
    refused(
      refusal(why.code as Refusal['code'], why.reason, {
        remedy: why.remedy.replace('add --replace', `run ${command} --replace`),
      }),
    );
  const chosen = whyNotInstalled(request) ?? chooseServer(order);
  if (!chosen.ok) return declined(chosen.refusal);
  const { target, text, unused } = chosen.value;
  const [stateRoot, appRoot] = [stateRootOf(directory, target), stateRootOf(directory, app)];
  const users = text === null && context.machine.user.uid === 0 ? [uniqueUser(directory, target)] : [];
  const port = await freePort(join(directory, 'bindings'), firstPortOf(request));
  const files = addition(order, { ...chosen.value, kind, version, app, stateRoot, port, user: users[0] }, appRoot);
  if (!files.ok) return declined(files.refusal);
  const isChanged = text !== order.bindings.get(target);
  const remedy = `To go on with it, run ${command}.`;
  if (isChanged && text !== null && !unused)
    return declined({ code: 'init-exists', reason: `${target} has another version`, remedy });
  const directories = text === null ? [stateRoot] : [];
  const appDirectories = state === undefined && files.value.isNewDatabase ? [appRoot] : [];
  // A service's name must not expose existing data, such as /srv/www.
  for (const root of [...directories, ...appDirectories]) {
    if ((await readdir(root).catch(() => [])).length > 0)
      return declined({ code: 'init-exists', reason: `${root} is there already, and not empty`, remedy });
  }
  const binding = { path: join(directory, 'bindings', `${target}.toml`), text: text ?? files.value.server };
  const grant = isChanged ? { target, binding, users, directories, replaces: text !== null } : null;
  const edited = files.value.recipe;
  const recipe =
    edited === null || edited.trim() === order.tree?.recipe.trim() ? null : { path: source.recipe, text: edited };
  return ok({ target, bound, grant, files: files.value, recipe, appDirectories });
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
  const { transaction } = receipt.value;
  const ended = Promise.withResolvers<void>();
  const unsubscribe = engine.subscribe((event) => {
    if (event.event === 'outcome' && event.transaction === transaction) ended.resolve();
  });
  if (!(await engine.transaction(transaction))?.result) await ended.promise;
  unsubscribe();
  const result = (await engine.transaction(transaction))?.result;
  return result?.outcome === 'admitted'
    ? receipt
    : refused(result?.refusal ?? refusal('provider-missing', `${target} did not start.`));
}

/** Plans again, because the app's binding may have changed while the server started. */
async function linkApp(deps: Deps, request: ServerRequest): Promise<Outcome<unknown>> {
  const planned = await planServer(deps, request);
  if (!planned.ok) return planned;
  const { target, bound, files, appDirectories } = planned.value;
  if (files.binding === bound.document.text) return planned;
  await makeStateDirectories(appDirectories);
  const written = await rewriteBinding(bound, files.binding);
  if (!written.ok) return written;
  const body = { name: target, before: digestBytes(bound.document.text), digest: digestBytes(files.binding) };
  await recordGrant(deps.context, request.by, { kind: 'server.added', subject: request.app, body });
  return ok(await deps.context.fleet.read());
}
