import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Command, OperationReceipt, Withdrawal } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { type Code, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { submitRestart } from './restart.ts';

const RESTART = { kind: 'restart', operationId: 'op-1', target: 'web', actor: 'login:ada', tenant: 'local' } as const;
const planOf = (debug: string, more: object = {}) =>
  ({
    schema: 'idunn.plan/v1',
    bindingDigest: debug,
    source: { commit: 'c1' },
    launch: { environment: { DEBUG: debug } },
    ...more,
  }) as never as Plan;

/** What the engine was asked for, in order. */
async function asked(
  before: Plan | null,
  after: Outcome<Plan>,
  submit: (command: Command | Withdrawal) => Outcome<OperationReceipt> = () => ok({} as OperationReceipt),
) {
  const commands: string[] = [];
  const engine = {
    submit: (command: Command | Withdrawal) => {
      commands.push(command.kind === 'up' ? `up ${command.ref}` : command.kind);
      return Promise.resolve(submit(command));
    },
  };
  const parts = { engine, plan: () => Promise.resolve(after), outdatedPlan: () => Promise.resolve(before) };
  const receipt = await submitRestart(parts, RESTART, new AbortController().signal);
  const told = receipt.ok ? receipt.value.asSealed?.split(':', 1) : [receipt.refusal.code];
  return [...commands, ...(told ?? [])];
}

test('a restart under changed settings deploys the admitted commit with them', async () => {
  assert.deepEqual(await asked(planOf('1'), ok(planOf('2'))), ['up c1']);
});

test('nothing else makes a restart a deployment', async () => {
  assert.deepEqual(await asked(null, ok(planOf('2'))), ['restart']);
  assert.deepEqual(await asked(planOf('1'), ok(planOf('1', { bindingDigest: 'a comment' }))), ['restart']);
  const away = refused(refusal('driver-fault', 'no answer'));
  assert.deepEqual(await asked(planOf('1'), away), ['restart', 'driver-fault'], 'it is brought back, and why is said');
});

test('a fault of the machine keeps no service from its restart as it was sealed, and is told', async () => {
  const faulty = (...codes: readonly Code[]): Outcome<Plan> =>
    refused(
      refusal(codes[0] ?? 'port-taken', 'binding.toml:9:1', { detail: { faults: codes.map((code) => ({ code })) } }),
    );
  for (const code of ['port-taken', 'rehearsal-exposed', 'end-not-provable', 'secret-unusable'] as const) {
    assert.deepEqual(await asked(planOf('1'), faulty(code)), ['restart', code]);
  }
  assert.deepEqual(await asked(planOf('1'), faulty('port-taken', 'unknown-field')), ['port-taken']);
});

test('a binding with faults is told, and nothing is restarted under the settings of before', async () => {
  const faulty = refused(refusal('toml-syntax', 'binding.toml:3:1', { detail: { faults: [{ line: 3 }] } }));
  assert.deepEqual(await asked(planOf('1'), faulty), ['toml-syntax']);
});

test('F24: a repeat meets the first request, though its settings were taken meanwhile', async () => {
  const conflict = refused(refusal('operation-conflict', 'It was another request.'));
  const submit = (command: Command | Withdrawal) => (command.kind === 'up' ? conflict : ok({} as OperationReceipt));
  assert.deepEqual(await asked(planOf('1'), ok(planOf('2')), submit), ['up c1', 'restart']);
});
