import assert from 'node:assert/strict';
import { test } from 'node:test';
import { questionsOf } from '@idunn/kernel';
import { binding, change, docsExample, factsFor, fleetOf, hostFacts, recipe, valueOf } from '../testing/documents.ts';
import { isAutoSandbox, withMirrorsOf } from './auto-runner.ts';
import { compilePlan } from './compile.ts';
import type { HostFacts } from './host-facts.ts';
import { onlyEntersSandbox } from './same-build.ts';
import { whyUnsandboxed } from './unsandboxed.ts';

const BY_INIT = '\n# The only programs that steps may start. Steps run on this machine, never as root.\n';

function planned(kind: string, facts: Partial<HostFacts>, more = '', top = '') {
  const bound = binding(top + change(docsExample('binding'), 'kind = "host-native"', `kind = "${kind}"`) + more);
  const asked = recipe();
  const inputs = { fleet: fleetOf(bound), machine: 'local', binding: bound, recipe: asked, facts: factsFor(asked) };
  const onMachine = { ...inputs, hostFacts: hostFacts(facts) };
  const plan = valueOf(compilePlan(onMachine));
  const questions = questionsOf(whyUnsandboxed(plan, onMachine, null)).map(({ consent }) => consent);
  return {
    plan,
    grant: plan.runners['build'] ?? assert.fail(),
    questions,
    again: whyUnsandboxed(plan, onMachine, plan),
  };
}

test('auto is the sandbox where the machine has one, and reaches the binding’s hosts and the machine’s mirrors', () => {
  const { grant, questions } = planned('auto', { sandboxesSteps: true }, '\n[network.build]\nhosts = ["npm.lan:4873"]');
  assert.ok(grant.kind === 'bubblewrap' && isAutoSandbox(grant));
  assert.deepEqual(questions, []);
  const mirrors = [
    { host: 'npm.lan', port: 4_873 },
    { host: 'pypi.lan', port: 80 },
  ];
  const { network } = withMirrorsOf(grant, 'index-url = "http://pypi.lan/simple"');
  assert.deepEqual([network?.hosts, network?.preview], [mirrors, { isOpen: true, mirrors }]);
});

test('without a sandbox, or on an older agent, only a new commit asks, and only until the binding consents', () => {
  for (const facts of [{ sandboxesSteps: false }, {}]) {
    const { grant, questions, again } = planned('auto', facts);
    assert.deepEqual([grant.kind, questions, again], ['host-native', ['host-build'], null]);
    assert.deepEqual(planned('auto', facts, '', 'accept = ["host-build"]\n').questions, []);
  }
});

test('host-native stays if the operator wrote it or consents, and not if an earlier init wrote it', () => {
  const kindWith = (more: string, top?: string) =>
    planned('host-native', { sandboxesSteps: true }, more, top).grant.kind;
  assert.deepEqual(
    [kindWith(''), kindWith(BY_INIT, 'accept = ["host-build"]\n'), kindWith(BY_INIT)],
    ['host-native', 'host-native', 'bubblewrap'],
  );
  assert.deepEqual(planned('host-native', {}).questions, []);
  assert.deepEqual(planned('host-native', {}, BY_INIT).questions, ['host-build']);
});

test('files that were built on the machine stay in use in the sandbox, until a build input changes', () => {
  const [old, next] = [planned('host-native', {}, BY_INIT), planned('host-native', { sandboxesSteps: true }, BY_INIT)];
  assert.equal(onlyEntersSandbox(next.plan, old.plan), true);
  const source = { ...next.plan.source, commit: 'f'.repeat(40) };
  assert.equal(onlyEntersSandbox({ ...next.plan, source }, old.plan), false);
  assert.equal(onlyEntersSandbox({ ...next.plan, cacheClearedBy: 'tx-1' }, old.plan), false);
  assert.equal(onlyEntersSandbox(next.plan, next.plan), false);
});
