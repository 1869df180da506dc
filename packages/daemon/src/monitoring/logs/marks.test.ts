import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseLine } from './line-format.ts';
import { markLines } from './marks.ts';

const timed = (line: string, process = 'main', atMs = 0) => ({
  line,
  process,
  activation: 'a',
  fromMs: atMs,
  toMs: atMs,
});

async function marksOf(...lines: (string | ReturnType<typeof timed>)[]): Promise<string> {
  const log = ReadableStream.from(lines.map((line) => (typeof line === 'string' ? timed(line) : line)));
  const marked = await Array.fromAsync(markLines(log, null));
  return marked.map((line) => (line === 'end' ? line : (line.mark ?? '-'))).join(' ');
}

const SAMPLES = {
  error: [
    '{"level":50,"msg":"x"}',
    '{"log":{"level":"ERROR"}}',
    '{"level":400,"level_name":"ERROR"}',
    '{"t":{"$date":"2026"},"s":"F","c":"STORAGE"}',
    'time="2026-01-01 10:00" level=error msg="level=info"',
    'E, [2026-01-01T10:00:00.1 #7] ERROR -- : boom',
    '[2026-01-01 10:00:00] production.ERROR: boom',
    'ERROR:root:boom',
    '2026/01/01 10:00:00 [error] 7#7: *1 open() failed, request: "GET /x HTTP/1.1"',
    '[Thu Jan 01] [core:crit] [pid 1] x',
    '2026-01-01 10:00:00 UTC [7] FATAL:  password authentication failed',
    '2026-01-01T10:00:00Z\terror\tserver\tboom',
    '\u001b[31mERR\u001b[0m boom',
    'E0101 10:00:00.1 1 main.go:1] boom',
    'fail: Microsoft.Hosting[1]',
    'PHP Fatal error:  Uncaught x',
    'npm error code ENOENT',
    ' ⨯ TypeError: x is not a function',
    'ActiveRecord::StatementError (boom):',
    'INFO:     127.0.0.1:5 - "GET /x HTTP/1.1" 500 Internal Server Error',
  ],
  warning: ['{"level":"warn"}', '[2026-01-01] [7] [WARNING] ERROR rate is high', '2026/01/01 10:00:00 a.go:1 [W] x'],
  '-': [
    'Listening on port 500',
    'Compiled with 0 errors, and no error was found',
    '{"level":"info","msg":"ERROR","error":null}',
    'msg="a level=error b" user=ERROR',
    'INFO retrying after ERROR',
    'LOG_LEVEL=ERROR',
    '::1 - - [01/Jan/2026] "GET /ERROR HTTP/1.1" 200 512 "-" "[error] level=error"',
    'GET /slow 503 ms',
    '    at the start',
  ],
};

test('a line is marked by its level, and not by its words', async () => {
  for (const [mark, lines] of Object.entries(SAMPLES)) {
    for (const line of lines) assert.equal(await marksOf(line), mark, line);
  }
});

test('a stack trace belongs to its error, and ends with it', async () => {
  const python = ['Traceback (most recent call last):', '  File "a.py", line 1', '    f()', 'KeyError: 1', 'next'];
  assert.equal(await marksOf(...python), 'error trace trace error -');
  const go = ['panic: boom', '', 'goroutine 1 [running]:', 'main.(*T).run(0x1)', '\t/a.go:1', ' GET / 200'];
  assert.equal(await marksOf(...go), 'error trace trace trace trace -');
  const merged = ['Error: x', timed('  other', 'worker'), '    at f (a.js:1:1)', timed('  later', 'main', 5_000)];
  assert.equal(await marksOf(...merged), 'error - trace -');
});

test('a request is read from the usual formats', () => {
  const lines = [
    '[01/Jan/2026 10:00:00] "GET /up HTTP/1.1" 200 503',
    'GET /up \u001b[32m200\u001b[0m 1.2 ms - 2',
    '[GIN] 2026/01/01 - 10:00:00 | 200 |  41µs | 127.0.0.1 | GET      "/up"',
    '[Thu Jan  1] 127.0.0.1:5 [200]: GET /up',
    'router: completed GET /up for 172.18.0.1:5, 200 OK in 1ms',
    '"GET http://localhost/up HTTP/1.1" from 127.0.0.1:5 - 200 2B in 9µs',
    'method=GET path=/up format=html status=200',
    '{"req":{"method":"GET","url":"/up"},"res":{"statusCode":200}}',
    '{"message":"GET /up 200"}',
  ];
  for (const line of lines)
    assert.deepEqual(parseLine(line).request, { method: 'GET', path: '/up', status: 200 }, line);
  assert.equal(parseLine('Started GET "/up" for 127.0.0.1 at 2026').request, null);
});
