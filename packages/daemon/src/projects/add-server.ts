// `idunn add` for a Compose project. The server is a container of the project, so its next deployment starts it.
import type { Requester } from '@idunn/authority';
import type { AddServerRequest, ServerAdded } from '@idunn/client';
import { type BindingDocument, passwordVariableOf, projectOf } from '@idunn/config';
import { digestBytes, type Outcome, ok, refusal, refused, SERVERS } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import { parseEdited } from '../apps/domains/apply.ts';
import { runsServer } from '../apps/exec/choose-process.ts';
import { recordGrant } from '../apps/new-service/add.ts';
import type { DraftDeps } from '../apps/new-service/draft.ts';
import { servedLast } from '../deploy/verify/dossier.ts';
import { bindingWithServer, composeLines, wantedContainer } from './server-text.ts';

export async function addToProject(
  { context }: Pick<DraftDeps, 'context'>,
  bound: BindingDocument,
  request: AddServerRequest & { readonly by: Requester },
): Promise<Outcome<ServerAdded>> {
  const [{ target, compose }, { kind, operator, by }] = [bound.binding, request];
  if (operator === undefined || operator.port !== undefined) {
    const reason = `The servers of ${target} are its own containers, without a port on the machine.`;
    return refused(refusal('request-invalid', reason, { remedy: `Run idunn add ${kind} --to ${target}.` }));
  }
  const server = wantedContainer(bound.binding, request);
  const variable = passwordVariableOf(kind);
  const passwordVariable = Object.hasOwn(bound.binding.environment, variable) ? null : variable;
  const answer = (changed: string[], lines: readonly string[]): Outcome<ServerAdded> =>
    ok({
      schema: 'idunn.server-added/v1',
      server: kind,
      variables: Object.keys(server.variables),
      notes: [],
      recipe: null,
      changed,
      isNew: compose?.servers?.some((added) => added.kind === kind) !== true,
      startsEmpty: false,
      moved: null,
      project: { lines: [...lines], passwordVariable },
    });

  const served = projectOf((await servedLast(context.store, target))?.plan.launch);
  const dockerfile = compose?.dockerfile ?? (compose?.files === undefined ? served?.dockerfile : undefined);
  if (dockerfile === undefined) {
    const existing = served?.services.find(
      (service) => service.name === kind || runsServer(service, SERVERS[kind].store ?? 'redis'),
    );
    if (existing !== undefined) {
      const remedy = 'To change its version, edit its image in the compose file.';
      return refused(refusal('init-exists', `${target} has such a server already, in ${existing.name}.`, { remedy }));
    }
    const built = served?.services.flatMap(({ name, image, isOneOff }) => (image === null && !isOneOff ? name : []));
    return answer([], composeLines(server, built?.length ? built : [compose?.website?.split(':')[0] ?? 'app']));
  }

  const text = bindingWithServer(bound, server, { dockerfile, replace: operator.replace });
  if (!text.ok) return text;
  if (text.value === bound.document.text) return answer([], []);
  const edited = parseEdited({ context }, bound, text.value);
  const written = edited.ok ? await rewriteBinding(bound, text.value) : edited;
  if (!written.ok) return written;
  const body = { name: kind, before: digestBytes(bound.document.text), digest: digestBytes(text.value) };
  await recordGrant(context, by, { kind: 'server.added', subject: target, body });
  await context.fleet.read();
  return answer([target], []);
}
