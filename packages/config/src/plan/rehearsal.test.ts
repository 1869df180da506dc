import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Outcome } from '@idunn/kernel';
import { faultsOf } from '../document/fault.ts';
import type { Plan } from '../model/plan.ts';
import {
  binding,
  change,
  docsExample,
  factsFor,
  fleetOf,
  hostFacts,
  recipe,
  refusalOf,
  valueOf,
} from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import type { HostFacts } from './host-facts.ts';
import { namesPath } from './way-to-state.ts';
import { withdrawnGrants } from './withdrawn-grants.ts';

/** The documented service as a program that knows nothing of Idunn, told so where its state is. */
function planned(url: string, unconfined: HostFacts['unconfined'], arg = '', more = ''): Outcome<Plan> {
  const attended = change(
    docsExample('recipe'),
    'kind = "idunn"\npath = "/version"\nfreshness_ms = 300_000',
    'kind = "http"\npath = "/"',
  );
  const asked = recipe(change(attended, 'args = [', `args = [${arg}`));
  const bound = binding(docsExample('binding').replace(/(LOG_LEVEL = ).*/, `$1"${url}"`) + more);
  const inputs = { fleet: fleetOf(bound), machine: 'local', binding: bound, recipe: asked, facts: factsFor(asked) };
  return compilePlan({ ...inputs, hostFacts: hostFacts(unconfined === undefined ? {} : { unconfined }) });
}

const barred = { reason: 'Bubblewrap is not installed.', remedy: 'Install it.' };

test('I7: without a sandbox a program that would be tried on its living state is refused when it is planned', () => {
  const cases = [
    ['sqlite:////srv/ghostlight/journal.db', '', /LOG_LEVEL has the path \/srv\/ghostlight written into it/],
    ['info', '', /no slot tells it where the store "journal" is/],
    ['{state-path:journal}', '"--db=/srv/ghostlight/journal.db", ', /argument 1 has the path/],
  ] as const;
  for (const [url, arg, because] of cases) {
    const refusal = refusalOf(planned(url, barred, arg));
    assert.equal(refusal.code, 'rehearsal-exposed');
    assert.match(refusal.remedy, /Install bubblewrap .*\{state-path:ID\}/);
    const [fault] = faultsOf(refusal);
    assert.match(fault?.message ?? '', because);
    assert.match(fault?.message ?? '', /Bubblewrap is not installed$/);
    assert.equal(fault?.file, 'binding.toml');
    // With a sandbox, and where nobody asked for one, every such program is planned.
    for (const unconfined of [null, undefined]) assert.ok(planned(url, unconfined, arg).ok);
  }
});

test('a program that slots tell every path of its state needs no sandbox', () => {
  for (const url of ['sqlite:///{state-path:journal}', '{state-path:journal}', '{state-root}/journal.db'])
    assert.ok(planned(url, barred).ok, url);
});

test('a path is found within any text that holds it, and not in one that only begins so', () => {
  const named = ['/data', '/data/', 'sqlite:////data/app.db', 'file:%2Fdata%2Fapp.db?mode=rw', 'a=1;d=/data;b=2'];
  for (const text of [...named, '//data//app.db']) assert.ok(namesPath(text, '/data'), text);
  for (const text of ['', 'data', '/data-old', '/data.db', '/srv/data', '/database']) {
    assert.ok(!namesPath(text, '/data'), text);
  }
});

test('I11: a rehearsal has the network only while the binding grants it', () => {
  const plan = valueOf(planned('info', null, '', '\n[rehearsal]\nnetwork = true\n'));
  assert.deepEqual([plan.rehearsal?.network, valueOf(planned('info', null)).rehearsal?.network], [true, undefined]);
  const today = binding(docsExample('binding'));
  const withdrawn = withdrawnGrants(plan, fleetOf(today), today, hostFacts()).map(({ field }) => field);
  assert.deepEqual(withdrawn, ['rehearsal.network']);
});
