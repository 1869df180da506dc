import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, type TestContext, test } from 'node:test';
import { absent, type Evidence, type Outcome, ok, seen } from '@idunn/kernel';
import { type BucketLimits, createBucket, type S3Bucket } from './bucket.ts';
import { RACE_AT_START } from './race-test.ts';
import type { BucketSettings } from './settings.ts';
import { type Minio, NO_MINIO, startMinio } from './testing/minio.ts';
import { type HeldRequest, ignoring, type StoreAnswer, s3Error, serve, startProxy } from './testing/proxy.ts';

const MIB = 2 ** 20;
const ONE = Buffer.from('one');
const streamOf = (...chunks: readonly Uint8Array[]) => ReadableStream.from(chunks);
const valueOf = <T>(read: Evidence<T>): T => (read.kind === 'seen' ? read.value : assert.fail(JSON.stringify(read)));
const said = (outcome: Outcome<unknown>): string =>
  outcome.ok ? 'no refusal' : `${outcome.refusal.code}: ${outcome.refusal.reason} ${outcome.refusal.remedy}`;

describe('the S3 driver, over a real MinIO', { skip: NO_MINIO, timeout: 120_000 }, () => {
  let minio: Minio;
  const ends: (() => Promise<void>)[] = [];
  before(async () => {
    minio = await startMinio({ after: (end) => ends.push(end) }, { region: 'fra' });
  });
  after(() => Promise.all(ends.map((end) => end())));

  async function open(t: TestContext, settings: Partial<BucketSettings>, limits: BucketLimits = {}): Promise<S3Bucket> {
    const made = await createBucket(
      { url: `${minio.url}/${randomUUID()}?region=fra`, credentials: minio.key, ...settings },
      limits,
    );
    assert.ok(made.ok, said(made));
    t.after(() => made.value.close());
    return made.value;
  }
  const behind = async (
    t: TestContext,
    meddle: (held: HeldRequest) => Promise<StoreAnswer | null>,
    limits?: BucketLimits,
  ) => open(t, { url: `${await startProxy(t, minio.port, meddle)}/idunn/${randomUUID()}?region=fra` }, limits);

  test('a write happens only under its condition, and reads and lists name its version', async (t) => {
    const bucket = await open(t, {});
    const key = 'claims/a b+ü%';
    assert.deepEqual([await bucket.get(key), await bucket.list('')], [absent, seen([])]);
    const first = await bucket.put(key, ONE, { absent: true });
    assert.ok(first.kind === 'written');
    assert.deepEqual(await bucket.get(key), seen({ bytes: ONE, version: first.version }));
    const listed = valueOf(await bucket.list('claims/')).map((one) => [one.key, one.version, one.bytes]);
    assert.deepEqual([listed, await bucket.folders('')], [[[key, first.version, 3]], seen(['claims'])]);
    assert.equal((await bucket.put(key, Buffer.from('two'), first)).kind, 'written');
    for (const condition of [first, { absent: true } as const]) {
      assert.deepEqual(
        await (await open(t, { url: `${minio.url}/${bucket.location.prefix}?region=fra` })).put(key, ONE, condition),
        { kind: 'refused' },
      );
    }
    assert.deepEqual([await bucket.remove([key, 'never there']), await bucket.get(key)], [ok('removed'), absent]);
  });

  test('a listing of several pages is whole', async (t) => {
    const page = (key: string, next: string): string =>
      `<ListBucketResult><Contents><Key>${key}</Key><ETag>"e"</ETag></Contents>${next}</ListBucketResult>`;
    const more = '<IsTruncated>true</IsTruncated><NextContinuationToken>on</NextContinuationToken>';
    const url = await serve(t, (request, answer) =>
      answer.end(request.url?.includes('token=on') ? page('b', '<Name>b</Name>') : page('a', more)),
    );
    assert.deepEqual(
      valueOf(await (await open(t, { url: `${url}/b` })).list('')).map(({ key }) => key),
      ['a', 'b'],
    );
  });

  test('large objects go up and are copied in parts, with none of the checksums that stores refuse', async (t) => {
    const parts: string[] = [];
    const bucket = await behind(
      t,
      async ({ url, headers, pass }) => {
        if (/checksum|trailer|aws-chunked|expect/.test(JSON.stringify(headers))) return s3Error(400, 'InvalidArgument');
        if (url.includes('partNumber')) parts.push(url);
        return pass();
      },
      { parts: { uploadBytes: 5 * MIB, copyBytes: 6 * MIB } },
    );
    const read = async (key: string, range?: [number, number]) => buffer(valueOf(await bucket.download(key, range)));
    for (const size of [0, 5 * MIB, 11 * MIB]) {
      const bytes = randomBytes(size);
      assert.deepEqual(
        await bucket.upload(`from ü+${size}`, streamOf(bytes.subarray(0, 7), bytes.subarray(7))),
        ok('stored'),
      );
      const [from] = valueOf(await bucket.list(`from ü+${size}`));
      assert.deepEqual(from && (await bucket.copy(from, 'to')), ok('copied'));
      assert.ok(bytes.equals(await read('to')));
      if (size > 0) assert.deepEqual(await read('to', [5, 9]), bytes.subarray(5, 10));
    }
    assert.equal(parts.length, 1 + 3 + 2);
    assert.deepEqual([await bucket.download('none'), await bucket.remove(['to'])], [absent, ok('removed')]);
  });

  test('an upload whose source fails leaves no object and no parts', async (t) => {
    const aborted = Promise.withResolvers<number>();
    const meddle = async ({ method, pass }: HeldRequest): Promise<StoreAnswer> => {
      const answer = await pass();
      if (method === 'DELETE') aborted.resolve(answer.status);
      return answer;
    };
    const bucket = await behind(t, meddle, { parts: { uploadBytes: 5 * MIB, copyBytes: 5 * MIB } });
    async function* failing(): AsyncGenerator<Uint8Array> {
      yield randomBytes(6 * MIB);
      throw new Error('the disk failed');
    }
    assert.match(said(await bucket.upload('a', failing())), /^bucket-upload-failed: .*the disk failed/);
    assert.match(said(await bucket.upload('a', { file: '/nowhere/file' })), /^bucket-upload-failed: .*ENOENT/);
    assert.deepEqual([await aborted.promise, await bucket.list('')], [204, seen([])]);
  });

  test('I10: a record is asked for once, and only a clear answer is refused or absent', async (t) => {
    const faults: readonly ((held: HeldRequest) => Promise<StoreAnswer | null>)[] = [
      async ({ reset }) => reset() ?? null,
      async () => null,
      async () => s3Error(409, 'ConditionalRequestConflict'),
      async () => s3Error(503, 'SlowDown'),
      async () => s3Error(404, 'NoSuchBucket'),
      async () => ({ status: 404, body: '<html><body>Not Found</body></html>' }),
      async () => ({ status: 200, body: '<html><body>Welcome</body></html>' }),
    ];
    for (const fault of faults) {
      const methods: string[] = [];
      const bucket = await behind(t, (held) => fault(held).finally(() => methods.push(held.method)), {
        deadlineMs: 1_000,
      });
      const answers = await Promise.all([bucket.put('a', ONE, { absent: true }), bucket.get('a'), bucket.list('')]);
      assert.deepEqual(
        answers.map(({ kind }) => kind),
        ['unknown', 'unknown', 'unknown'],
        String(fault),
      );
      assert.deepEqual(methods.sort(), ['GET', 'GET', 'PUT']);
    }
  });

  test('the deadline covers an answer that stops halfway', async (t) => {
    const url = await serve(t, (_, answer) =>
      answer.writeHead(200, { etag: '"e"', 'content-length': 9 }).write('half'),
    );
    const bucket = await open(t, { url: `${url}/b` }, { deadlineMs: 300 });
    assert.deepEqual(
      (await Promise.all([bucket.get('a'), bucket.list('')])).map(({ kind }) => kind),
      ['unknown', 'unknown'],
    );
  });

  test('the test of a store says what is wrong', async (t) => {
    const tested = async (settings: Partial<BucketSettings>) =>
      said(await (await open(t, settings)).test(RACE_AT_START));
    assert.match(
      await tested({ credentials: { ...minio.key, accessKeyId: 'nobody' } }),
      /^bucket-key-refused: .*access key/,
    );
    assert.match(
      await tested({ credentials: { ...minio.key, secretAccessKey: 'wrong' } }),
      /^bucket-key-refused: .*secret key is wrong/,
    );
    assert.match(await tested({ url: `${minio.endpoint}/other?region=fra` }), /^bucket-missing: .*no bucket other/);
    assert.match(await tested({ url: minio.url }), /^bucket-url-invalid: .*\/idunn\/\?region=fra instead/);
    const page = await serve(t, (_, answer) => answer.end('<!doctype html><html><meta charset="utf-8"><body>Console'));
    assert.match(await tested({ url: `${page}/idunn` }), /^bucket-url-invalid: .*not as an S3 store/);
    assert.match(
      await tested({ url: `${page.replace('http', 'https')}/idunn` }),
      /^bucket-url-invalid: .*does not speak TLS/,
    );
    const readOnly = await behind(t, async ({ method, pass }) =>
      method === 'GET' ? pass() : s3Error(403, 'AccessDenied'),
    );
    assert.match(said(await readOnly.test(RACE_AT_START)), /^bucket-access-denied/);
    t.mock.timers.enable({ apis: ['Date'], now: Date.now() - 3_600_000 });
    assert.match(await tested({}), /^bucket-clock-skew: .* its own clock says .* GMT/);
  });

  test('every upload has the checksum that AWS demands under Object Lock', async (t) => {
    const bucket = await behind(t, async ({ method, headers, pass }) =>
      method === 'PUT' && headers['content-md5'] === undefined ? s3Error(400, 'InvalidRequest') : pass(),
    );
    for (const size of [1, 9 * MIB])
      assert.deepEqual(await bucket.upload('a', streamOf(randomBytes(size))), ok('stored'));
    assert.equal((await bucket.put('b', ONE, { absent: true })).kind, 'written');
  });

  test('a store that ignores or lacks a condition is refused, and one that keeps them is left clean', async (t) => {
    const direct = await open(t, { url: `${minio.url}?region=fra` });
    const overwrite = (key: string, body: Uint8Array) => direct.upload(key, streamOf(body));
    for (const header of ['if-none-match', 'if-match'] as const) {
      const bucket = await behind(t, ignoring(header, overwrite));
      assert.match(said(await bucket.test(RACE_AT_START)), /^bucket-unfit: .*let 4 of 4 writers win/);
      assert.match(
        said(await bucket.test({ writers: 1, rounds: 1 })),
        new RegExp(`^bucket-unfit: .*\\(${header}\\)`, 'i'),
      );
    }
    // Google's store ignores If-Match as above; Backblaze B2 answers like this.
    const lacking = await behind(t, async ({ headers, pass }) =>
      'if-match' in headers ? s3Error(501, 'NotImplemented') : pass(),
    );
    assert.match(said(await lacking.test(RACE_AT_START)), /^bucket-unfit/);
    const bucket = await open(t, {});
    assert.deepEqual([await bucket.test(RACE_AT_START), await bucket.list('')], [ok(RACE_AT_START), seen([])]);
  });

  test('a store passes that answers losers with 500, or wants tags with or without quotes', async (t) => {
    for (const wantsQuotes of [true, false]) {
      let losers = 0;
      const bucket = await behind(t, async ({ headers, pass }) => {
        if (headers['if-match']?.startsWith('"') === !wantsQuotes) return s3Error(412, 'PreconditionFailed');
        const answer = await pass();
        return answer.status === 412 && ++losers <= 3 ? s3Error(500, 'UnknownError') : answer;
      });
      assert.deepEqual(await bucket.test(RACE_AT_START), ok(RACE_AT_START));
    }
  });

  test("an instance's role gives the key by IMDSv2, and its absence is said", async (t) => {
    const roles = '/latest/meta-data/iam/security-credentials/';
    const pages = new Map([['PUT /latest/api/token', 'ticket']]);
    const metadataUrl = await serve(t, ({ method, url, headers }, answer) => {
      const page = pages.get(`${method} ${url}`);
      const isAllowed = method === 'PUT' || headers['x-aws-ec2-metadata-token'] === 'ticket';
      answer.writeHead(page === undefined ? 404 : isAllowed ? 200 : 401).end(page);
    });
    const signed: string[] = [];
    const url = await startProxy(t, minio.port, async ({ headers }) => {
      signed.push(
        `${/Credential=(\w+)/.exec(headers.authorization ?? '')?.[1]} ${String(headers['x-amz-security-token'])}`,
      );
      return s3Error(404, 'NoSuchKey');
    });
    const bucket = await open(t, { url: `${url}/idunn`, credentials: 'instance-role', metadataUrl });
    assert.match(said(await bucket.test(RACE_AT_START)), /^bucket-credentials-unusable: .*it has no role/);
    const give = (AccessKeyId: string) =>
      pages.set(`GET ${roles}idunn`, JSON.stringify({ AccessKeyId, SecretAccessKey: 's', Token: 't' }));
    pages.set(`GET ${roles}`, 'idunn\n');
    give('first');
    assert.deepEqual(await bucket.get('a'), absent);
    give('second');
    await bucket.get('a');
    t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 61_000 });
    await bucket.get('a');
    pages.clear();
    t.mock.timers.tick(61_000);
    await bucket.get('a');
    assert.deepEqual(signed, ['first t', 'first t', 'second t', 'second t']);
  });
});
