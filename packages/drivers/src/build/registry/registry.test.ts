import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdtemp, open, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { RegistrySettings } from '@idunn/config';
import { digestBytes, type Outcome, type Timers } from '@idunn/kernel';
import { OCI_MANIFEST } from '@idunn/release';
import { loginFor } from './credentials.ts';
import { openRegistry } from './index.ts';

const pem = (name: string): string =>
  join(import.meta.dirname, `../../../../release/src/testing/fixtures/localhost.${name}.pem`);
const BASIC = `Basic ${btoa('ada:secret')}`;
const atOnce: Timers = {
  after(_delayMs, fire) {
    const soon = setImmediate(fire);
    return () => clearImmediate(soon);
  },
};
const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);
const blobOf = (bytes: Buffer) => ({ mediaType: 'text/plain', digest: digestBytes(bytes), size: bytes.length });

type Handler = (request: IncomingMessage, response: ServerResponse, body: Buffer) => unknown;

async function serve(t: TestContext, handle: Handler, tls = false): Promise<string> {
  const listener = (request: IncomingMessage, response: ServerResponse): void =>
    void buffer(request).then((body) => handle(request, response, body));
  const pair = { cert: readFileSync(pem('cert')), key: readFileSync(pem('key')) };
  const server = tls ? createTlsServer(pair, listener) : createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function clientOf(t: TestContext, handle: Handler, tls?: RegistrySettings) {
  const host = await serve(t, handle, tls !== undefined);
  const directory = await mkdtemp(join(tmpdir(), 'idunn-registry-'));
  t.after(() => rm(directory, { recursive: true }));
  const dockerConfig = join(directory, 'config.json');
  await writeFile(dockerConfig, `\uFEFF${JSON.stringify({ auths: { [host]: { auth: btoa('ada:secret') } } })}`);
  const settings = tls ?? {};
  const { signal } = new AbortController();
  const registry = openRegistry({ repository: `${host}/a/b`, access: 'push', settings, dockerConfig, signal }, atOnce);
  return { registry, dockerConfig, file: join(directory, 'blob'), at: () => {} };
}

test('the login buys a token, and neither goes to the host of a redirect', async (t) => {
  const bytes = Buffer.from('a layer');
  const seen: unknown[] = [];
  const storage = await serve(t, ({ headers }, response) => {
    seen.push(headers.authorization);
    response.end(bytes);
  });
  const { registry, file, at } = await clientOf(t, ({ url = '', headers }, response) => {
    if (url.startsWith('/token')) {
      seen.push(decodeURIComponent(url), headers.authorization);
      return response.end('{"access_token":"t0ken"}');
    }
    if (headers.authorization === 'Bearer t0ken')
      return response.writeHead(307, { location: `http://${storage}` }).end();
    return response
      .writeHead(401, { 'www-authenticate': `Bearer realm="http://${headers.host}/token",service="s"` })
      .end();
  });
  assert.equal(codeOf(await registry.download({ blob: blobOf(bytes), file, at })), 'ok');
  assert.deepEqual(seen, ['/token?service=s&scope=repository:a/b:pull,push', BASIC, undefined]);
});

test('a challenge from the host of a redirect is not answered', async (t) => {
  const seen: unknown[] = [];
  const other = await serve(t, ({ headers }, response) => {
    seen.push(headers.authorization);
    response.writeHead(401, { 'www-authenticate': 'Basic' }).end();
  });
  const { registry } = await clientOf(t, (_, response) =>
    response.writeHead(302, { location: `http://${other}` }).end(),
  );
  assert.equal(codeOf(await registry.manifest('v1')), 'registry-denied');
  assert.deepEqual(seen, [undefined]);
});

test('a registry with TLS cannot send the login to a realm without', async (t) => {
  let asked = 0;
  const realm = await serve(t, (_, response) => response.end(String(++asked)));
  const challenge = { 'www-authenticate': `Bearer realm="http://${realm}"` };
  const { registry } = await clientOf(t, (_, response) => response.writeHead(401, challenge).end(), {
    ca_file: pem('cert'),
  });
  assert.deepEqual([codeOf(await registry.manifest('v1')), asked], ['registry-insecure', 0]);
});

test('an unknown certificate, or a ca_file that is missing, is no broken line and no full disk', async (t) => {
  for (const settings of [{}, { ca_file: pem('none') }]) {
    const { registry } = await clientOf(t, (_, response) => response.end(), settings);
    assert.equal(codeOf(await registry.manifest('v1')), 'registry-insecure');
  }
});

test('a credential helper is asked at each login, for the registry’s host', async (t) => {
  const { dockerConfig: file } = await clientOf(t, () => {});
  const [helper, path] = [join(dirname(file), 'docker-credential-ecr'), process.env['PATH']];
  process.env['PATH'] = `${path}:${dirname(file)}`;
  t.after(() => void (process.env['PATH'] = path));
  await writeFile(file, JSON.stringify({ credHelpers: { 'ecr.example.org': 'ecr' } }));
  const loginBy = async (lines: string) => {
    await writeFile(helper, `#!/bin/sh\n${lines}`, { mode: 0o755 });
    return (await loginFor('ecr.example.org/shop', file, false)).basic;
  };
  assert.equal(
    await loginBy(`[ "$1 $(cat)" = 'get ecr.example.org' ] && echo '{"Username":"ada","Secret":"secret"}'`),
    BASIC,
  );
  assert.equal(await loginBy('echo credentials not found; exit 1'), null);
});

test('logins are found under Docker Hub’s old name, and a fault in their file quotes nothing', async (t) => {
  const { dockerConfig: file } = await clientOf(t, () => {});
  const auths = { 'https://index.docker.io/v1/': { username: 'ada', password: 'secret' }, 'ghcr.io': {} };
  await writeFile(file, JSON.stringify({ auths, credsStore: 'pass' }));
  assert.equal((await loginFor('registry-1.docker.io', file, false)).basic, BASIC);
  assert.match((await loginFor('ghcr.io', file, false)).described, /docker-credential-pass/);
  await writeFile(file, '{"auths": secret');
  await assert.rejects(loginFor('ghcr.io', file, false), { message: `${file} is not in the format of config.json.` });
  await assert.rejects(loginFor('ghcr.io', `${file}.none`, true), /cannot be read/);
});

for (const ranges of ['honoured', 'ignored']) {
  test(`a download goes on where its part ends, when ranges are ${ranges}`, async (t) => {
    const bytes = randomBytes(100);
    const { registry, file, at } = await clientOf(t, ({ headers }, response) =>
      headers.range === 'bytes=60-' && ranges === 'honoured'
        ? response.writeHead(206).end(bytes.subarray(60))
        : response.end(ranges === 'ignored' ? bytes : 'not asked for the rest'),
    );
    await writeFile(`${file}.part`, bytes.subarray(0, 60));
    assert.equal(codeOf(await registry.download({ blob: blobOf(bytes), file, at })), 'ok');
    assert.deepEqual(await readFile(file), bytes);
  });
}

test('other bytes, or more of them, leave no file', async (t) => {
  const { registry, file, at } = await clientOf(t, (_, response) => response.end('forged'));
  for (const blob of ['honest', 'few'].map((text) => blobOf(Buffer.from(text)))) {
    assert.equal(codeOf(await registry.download({ blob, file, at })), 'package-altered');
    assert.equal(codeOf(await registry.manifest(blob.digest)), 'package-altered');
    assert.deepEqual([file, `${file}.part`].filter(existsSync), []);
  }
});

test('a download that fills the disk gives the space back', async (t) => {
  const bytes = Buffer.from('a layer');
  const { registry, dockerConfig, file, at } = await clientOf(t, (_, response) => response.end(bytes));
  await using handle = await open(dockerConfig);
  const full = Object.assign(new Error('no space left'), { code: 'ENOSPC', syscall: 'write' });
  t.mock.method(Object.getPrototypeOf(handle) as typeof handle, 'appendFile', () => Promise.reject(full));
  await assert.rejects(registry.download({ blob: blobOf(bytes), file, at }), full);
  assert.equal(existsSync(`${file}.part`), false);
});

for (const kind of ['keeps half a chunk', 'refuses chunks', 'forgets uploads', 'misses the last request']) {
  test(`an upload arrives whole at a registry that ${kind}`, async (t) => {
    const bytes = randomBytes(5_000_000);
    let [kept, received, closings] = [Buffer.alloc(0), 0, 0];
    const { registry, file, at } = await clientOf(t, ({ method, socket }, response, body) => {
      if (method === 'HEAD') return response.writeHead(404).end();
      if (method === 'PATCH' && kind === 'refuses chunks') return response.writeHead(405).end();
      if (method === 'PATCH' && kind === 'forgets uploads') return response.writeHead(404).end();
      if (method === 'PUT' && kind === 'misses the last request' && closings++ === 0) return socket.destroy();
      const isCut = method === 'PATCH' && received === 0;
      const taken = isCut ? body.subarray(0, 2_000_000) : body;
      kept = Buffer.concat(method === 'POST' ? [] : [kept, taken]);
      received += taken.length;
      if (isCut) return socket.destroy();
      const status = method === 'GET' ? 204 : method === 'PUT' ? 201 : 202;
      return response.writeHead(status, { location: '/upload?id=1', range: `0-${Math.max(0, kept.length - 1)}` }).end();
    });
    await writeFile(file, bytes);
    assert.equal(codeOf(await registry.upload({ blob: blobOf(bytes), file, at })), 'ok');
    assert.deepEqual([digestBytes(kept), received], [digestBytes(bytes), bytes.length]);
  });
}

const [subject, theirs] = [digestBytes('subject'), digestBytes('theirs')];
const indexOf = (...digests: string[]): string => JSON.stringify({ manifests: digests.map((digest) => ({ digest })) });

test('referrers are read from every page of the API', async (t) => {
  const { registry } = await clientOf(t, ({ url = '' }, response) =>
    url === '/more'
      ? response.end(indexOf(theirs))
      : response.setHeader('link', '</more>; rel="next"').end(indexOf(subject)),
  );
  assert.deepEqual(await registry.referrers(subject), { ok: true, value: [subject, theirs] });
});

test('a referrer that a rival’s write drops from the fallback tag is listed again, beside the rival’s', async (t) => {
  let tagged: string | null = null;
  const { registry } = await clientOf(t, ({ method, url = '' }, response, body) => {
    const isTag = url.endsWith(subject.replace(':', '-'));
    if (method === 'GET') return isTag && tagged !== null ? response.end(tagged) : response.writeHead(404).end();
    if (isTag) tagged = tagged === null ? indexOf(theirs) : body.toString();
    return response.writeHead(201).end();
  });
  const about = { mediaType: OCI_MANIFEST, digest: subject, size: 1 };
  const own = Buffer.from(JSON.stringify({ schemaVersion: 2, config: about, layers: [], subject: about }));
  assert.equal(codeOf(await registry.putManifest(digestBytes(own), own)), 'ok');
  assert.deepEqual(await registry.referrers(subject), { ok: true, value: [theirs, digestBytes(own)] });
});

/** A registry without the referrers API, which answers it with `status`. `tags` holds what was put. */
async function withoutApi(t: TestContext, status: number, headers: object, tags = new Map<string, string>()) {
  const { registry } = await clientOf(t, ({ method, url = '' }, response, body) => {
    const name = /manifests\/(.*)/.exec(url)?.[1];
    if (name === undefined) return response.writeHead(status).end(indexOf());
    if (method === 'GET') return response.writeHead(tags.has(name) ? 200 : 404).end(tags.get(name));
    tags.set(name, body.toString());
    return response.writeHead(201, { ...headers }).end();
  });
  const about = { mediaType: OCI_MANIFEST, digest: subject, size: 1 };
  const own = Buffer.from(JSON.stringify({ schemaVersion: 2, config: about, layers: [], subject: about }));
  assert.deepEqual(await registry.referrers(subject), { ok: true, value: [] });
  assert.equal(codeOf(await registry.putManifest(digestBytes(own), own)), 'ok');
  assert.deepEqual(await registry.referrers(subject), { ok: true, value: [digestBytes(own)] });
}

test('referrers are kept under the tag where the API answers 406, as Artifactory’s did', (t) => withoutApi(t, 406, {}));

test('a registry that sends OCI-Subject and lists nothing gets the tag too', async (t) => {
  for (const status of [404, 200]) await withoutApi(t, status, { 'oci-subject': subject });
});

test('a referrers tag that gives the subject itself, as at GitLab, is left alone', async (t) => {
  const [tag, manifest] = [subject.replace(':', '-'), '{"schemaVersion":2,"layers":[]}'];
  const tags = new Map([[tag, manifest]]);
  await withoutApi(t, 404, {}, tags);
  assert.equal(tags.get(tag), manifest);
});

test('a refusal shows the detail in which GitLab names its cause', async (t) => {
  const errors = [{ code: 'MANIFEST_INVALID', message: 'manifest invalid', detail: 'unknown media type: a/b' }];
  const { registry } = await clientOf(t, (_, response) => response.writeHead(400).end(JSON.stringify({ errors })));
  const put = await registry.putManifest('v1', Buffer.from('{}'));
  assert.match(
    put.ok ? '' : put.refusal.reason,
    /400 \(MANIFEST_INVALID: manifest invalid: unknown media type: a\/b\)/,
  );
});

test('of the logins for namespaces, the most specific one of the repository is sent', async (t) => {
  const seen: string[] = [];
  let host = '';
  const { registry, dockerConfig } = await clientOf(t, ({ headers }, response) => {
    host = headers.host ?? '';
    if (headers.authorization !== undefined) seen.push(atob(headers.authorization.slice('Basic '.length)));
    response.writeHead(401, { 'www-authenticate': 'Basic' }).end();
  });
  await registry.manifest('v1');
  const loginOf = async (...paths: string[]): Promise<string | null> => {
    const auths = Object.fromEntries(paths.map((path) => [host + path, { auth: btoa(`for ${path}`) }]));
    await writeFile(dockerConfig, JSON.stringify({ auths }));
    const { basic } = await loginFor(`${host}/a/b`, dockerConfig, true);
    return basic && atob(basic.slice('Basic '.length));
  };
  assert.equal(await loginOf('/other', '/a/bc', '/a/b/c'), null);
  assert.equal(await loginOf('/other', '/v2/'), 'for /v2/');
  assert.equal(await loginOf('', '/a/b', '/a'), 'for /a/b');
  assert.equal(await loginOf('/other', '', '/a'), 'for /a');
  await registry.manifest('v1');
  assert.equal(seen.at(-1), 'for /a');
});
