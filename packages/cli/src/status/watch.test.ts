import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { test } from 'node:test';
import { status } from '@idunn/schemas';
import { run } from '../run.ts';
import { type CannedHandler, stage } from '../testing/stage.ts';

const AT = '2026-11-30T00:00:00.000Z';
const STATUS = {
  schema: 'idunn.status/v1',
  fleet: 'test',
  machine: 'local',
  directory: '/fleet',
  daemon: { version: '0.1.0', pid: 1, startedAt: AT },
  separation: 'same-user',
  faults: [],
  incidents: [],
  targets: [],
};

/** An answer that the test speaks into for as long as it likes. */
function open(): { readonly handler: CannedHandler; readonly response: Promise<ServerResponse> } {
  const { promise, resolve } = Promise.withResolvers<ServerResponse>();
  const handler: CannedHandler = (_request, response) => {
    response.writeHead(200);
    response.flushHeaders();
    resolve(response);
  };
  return { handler, response: promise };
}

test('status --watch is drawn anew when something happens, and ends when the person interrupts', async (t) => {
  const events = open();
  const drawn: (() => void)[] = [];
  const answered = (): Promise<void> => new Promise((resolve) => drawn.push(resolve));
  const staged = await stage(t, {
    'GET /v1/status': ((_request, response) => {
      response.end(JSON.stringify(STATUS));
      drawn.shift()?.();
    }) satisfies CannedHandler,
    'GET /v1/events?': events.handler,
  });
  let interrupt = (): void => undefined;
  const onInterrupt = (fire: () => void) => {
    interrupt = fire;
    return () => undefined;
  };
  const first = answered();
  const running = run(staged.environment(['status', '--watch', '--json'], { onInterrupt }));
  await first;
  const second = answered();
  const response = await events.response;
  response.write(
    `data: ${JSON.stringify({ event: 'queued', at: AT, target: 'a', transaction: 'tx-1', ahead: 0 })}\n\n`,
  );
  await second;
  interrupt();
  assert.equal(await running, 0);
  const documents = staged.out.map((line) => status.parse(JSON.parse(line)));
  assert.ok(documents.length >= 1 && documents.every(({ fleet }) => fleet === 'test'));
});
