import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { openContext } from '../context.ts';
import { stage } from '../testing/stage.ts';
import { awaitCertificates } from './certificate.ts';

const [FORMER, NOW] = ['https://former.example/dir', 'https://ca.example/dir'];
const FAILURE = { code: 'certificate-name-unproven', reason: 'It leads elsewhere.', remedy: 'Point it here.' };

const name = (directory: string, more: object = {}): object => ({
  schema: 'idunn.certificate/v1',
  name: 'a.example',
  targets: ['shop'],
  valid: true,
  ordering: false,
  nextOrderAt: null,
  issued: { file: 'a.pem', serial: '01', expiresAt: '2027-01-01T00:00:00.000Z', directory, challenge: 'http-01' },
  failures: 0,
  failure: null,
  ...more,
});

/** The exit code and the words after an `up`, while the daemon answers these in turn. */
async function afterUp(t: TestContext, ...states: object[]): Promise<readonly [number, string]> {
  const { environment, fleet, out, err } = await stage(t, {
    'GET /v1/targets/shop/certificates': (_: unknown, response: { end(text: string): void }) =>
      response.end(JSON.stringify({ schema: 'idunn.certificates/v1', directory: NOW, certificates: [states.shift()] })),
  });
  const after = (_ms: number, act: () => void) => {
    queueMicrotask(act);
    return () => undefined;
  };
  const opened = await openContext(environment([], { after }), { fleet });
  assert.ok(opened.ok);
  return [await awaitCertificates(opened.value, 'shop', Number.POSITIVE_INFINITY), [...out, ...err].join('')];
}

test('up waits for the certificate of a new authority, and fails if the former one stays', async (t) => {
  const ordering = name(FORMER, { ordering: true });
  const [code, said] = await afterUp(t, ordering, name(NOW));
  assert.equal(code, 0);
  assert.match(said, /^Waiting for a certificate for a\.example from https:\/\/ca\.example.*\n.* has a certificate/);
  const [failed, why] = await afterUp(t, ordering, name(FORMER, { failure: FAILURE }));
  assert.equal(failed, 1);
  assert.match(why, /a\.example still has the certificate of https:\/\/former\.example.*\n.*It leads elsewhere/);
});

test('up waits neither for a renewal nor for a certificate that is kept', async (t) => {
  assert.deepEqual(await afterUp(t, name(NOW, { ordering: true, failure: FAILURE })), [0, '']);
  assert.deepEqual(await afterUp(t, name(FORMER)), [0, '']);
});
