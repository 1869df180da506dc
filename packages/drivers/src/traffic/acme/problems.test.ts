import assert from 'node:assert/strict';
import { test } from 'node:test';
import { busyWaitMs, errorOfAnswer, retryAfterMs, validationText } from './problems.ts';

const problem = (type: string, detail: string): object => ({ type: `urn:ietf:params:acme:error:${type}`, detail });

test('Retry-After is seconds or a date, at most a week; anything else is none', () => {
  const said = ['120', 'Thu, 01 Jan 1970 00:01:00 GMT', '99999999999', '0', 'soon', undefined];
  assert.deepEqual(
    said.map((header) => retryAfterMs(header, 1_000)),
    [121_000, 60_000, 604_801_000, null, null, null],
  );
});

test('an answer of the authority is a limit, a failure or a refusal', () => {
  const faults = [
    errorOfAnswer(429, problem('rateLimited', 'too many.'), undefined, 0),
    errorOfAnswer(503, '<html>', '30', 0),
    errorOfAnswer(404, '<html>', undefined, 0),
    errorOfAnswer(400, problem('rejectedIdentifier', 'not\n\u001bthis one'), undefined, 0),
  ].map(({ fault }) => [fault.code, fault.reason, fault.notBeforeMs]);
  assert.deepEqual(faults, [
    ['certificate-rate-limited', 'The authority limits orders: too many.', 3_600_000],
    ['certificate-authority-unreachable', 'The authority answered 503: it gave no reason.', 30_000],
    ['certificate-refused', 'The authority answered 404, not in ACME: acme.directory may be wrong.', null],
    ['certificate-refused', 'The authority answered 400: not this one.', null],
  ]);
});

test('a busy authority is asked again within a minute, and has not limited anybody', () => {
  const busy = problem('rateLimited', 'Service busy; retry later.');
  const answers = [
    [503, busy, '2'],
    [503, busy, undefined],
    [500, problem('serverInternal', ''), '60'],
    [429, busy, '5'],
    [429, busy, '61'],
    [429, busy, undefined],
    [502, '<html>', undefined],
    [403, problem('unauthorized', ''), '2'],
  ] as const;
  assert.deepEqual(
    answers.map(([status, document, header]) => busyWaitMs(status, document, header, 0)),
    [2_000, 2_000, 60_000, 5_000, null, null, null, null],
  );
  const { code, notBeforeMs } = errorOfAnswer(503, busy, undefined, 0).fault;
  assert.deepEqual([code, notBeforeMs], ['certificate-authority-unreachable', null]);
});

test('the link by which a paused name is unpaused stays whole', () => {
  const link = `https://portal.example/unpause?jwt=${'x'.repeat(600)}`;
  assert.ok(errorOfAnswer(429, problem('rateLimited', `Please visit: ${link}`), undefined, 0).message.includes(link));
});

test('a failed validation names its cause before the authority’s words', () => {
  const said = ['dns', 'unauthorized', 'constructor'].map((type) =>
    validationText('a.example', 'http-01', problem(type, 'x')),
  );
  assert.deepEqual(said, [
    'a.example has no usable DNS record (http-01: x).',
    'a.example leads to another server (http-01: x).',
    'a.example could not be validated (http-01: x).',
  ]);
});
