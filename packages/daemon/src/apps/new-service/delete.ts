import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Requester } from '@idunn/authority';
import { digestBytes, type Outcome, ok, refusal, refused, risingId } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import { checkCommand } from '../../access/api/ending-routes.ts';
import type { ApiReply } from '../../access/api/serve.ts';
import type { ServerAdditions } from '../../data/servers/add.ts';
import { deleteBinding, recordGrant, resultOf } from './add.ts';
import { type DraftDeps, stateRootIn } from './draft.ts';

type Deps = DraftDeps & Readonly<{ parts: ApiParts; additions: ServerAdditions }>;

/** Undoes `addService`: it runs `idunn remove`, which keeps all data, and then deletes the generated binding. */
export async function deleteService(
  { context, parts, additions, unproven }: Deps,
  target: string,
  by: Requester,
): Promise<Outcome<ApiReply<'deleteService'>>> {
  const { fleet, machine } = context;
  const file = join(fleet.directory, 'bindings', `${target}.toml`);
  const stateVersion = await parts.engine.stateVersion();
  const [before, text] = [await parts.engine.target(target), await readFile(file, 'utf8').catch(() => '')];
  const digest = digestBytes(text);
  const isAdding = [...additions].some(([server, state]) => state === 'adding' && server.startsWith(`${target}-`));
  if (before?.transaction || isAdding) {
    const remedy = 'Wait until that has ended, or cancel it.';
    return refused(refusal('request-invalid', `${target} is being deployed, or gets a database.`, { remedy }));
  }
  if (digest !== (await unproven(target))) {
    const reason = `${target} has been live, its settings were changed, or it was not added in the page.`;
    const remedy = `Run idunn remove ${target} on the server, and then delete its binding.`;
    return refused(refusal('request-invalid', reason, { remedy }));
  }
  const operationId = risingId(machine.ids, machine.clock, 'op');
  // The engine refuses the removal if a deployment has begun since the checks above.
  const expected = { expect: { generation: before?.generation ?? 0, stateVersion } };
  const command = { kind: 'remove', target, deleteState: false, operationId, ...expected, ...by } as const;
  const checked = await checkCommand(parts, command, ok('known'));
  const receipt = checked.ok ? await parts.engine.submit(command) : checked;
  if (!receipt.ok) return receipt;
  const result = await resultOf(parts.engine, receipt.value.transaction);
  if (result?.refusal) return refused(result.refusal);
  // The removal has kept the secrets with the data. This service was never live, so keep only those that nobody could
  // type again.
  const bound = Object.entries(fleet.last.fleet.bindings.get(target)?.binding.secret ?? {});
  const generated = bound.flatMap(([name, { generate }]) => (generate ? name : []));
  await context.secrets.removeAll(target, by, generated);
  await recordGrant(context, by, { kind: 'binding.deleted', subject: target, body: { digest } });
  await deleteBinding(file, stateRootIn(text, file));
  await fleet.read();
  return ok({ schema: 'idunn.service-deleted/v1', target });
}
