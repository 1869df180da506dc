import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { LOGIN, startRegistry } from '../../proofs/lib/registry.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';

const TARGET = 'ghostlight';
const skip = !existsSync('/usr/bin/docker-registry') && 'docker-registry is not installed';

/** A part of docs/supported-media-types.md of GitLab's container registry. */
const KNOWN = new Set([
  'application/octet-stream',
  'application/vnd.oci.empty.v1+json',
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.unknown.config.v1+json',
]);

/** GitLab's registry is a fork of Distribution. This adds its list of types, and its answer for a referrers tag. */
async function asGitLab(t: TestContext, port: number): Promise<string> {
  const pass = async (asked: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method, headers, url = '' } = asked;
    const body = await buffer(asked);
    const manifest = method === 'PUT' && url.includes('/manifests/') ? body.toString() : '';
    const types = [...manifest.matchAll(/"(?:media|artifact)Type":"([^"]*)"/g)].map(([, type = '']) => type);
    const unknown = types.find((type) => !KNOWN.has(type));
    if (unknown !== undefined) {
      const error = { code: 'MANIFEST_INVALID', message: 'manifest invalid', detail: `unknown media type: ${unknown}` };
      return void response.writeHead(400).end(JSON.stringify({ errors: [error] }));
    }
    const path = url.replace(/manifests\/sha256-([0-9a-f]{64})$/, 'manifests/sha256:$1');
    request({ host: '127.0.0.1', port, method, path, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    ).end(body);
  };
  const server = createServer((asked, response) => void pass(asked, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function said(fleet: Fleet, ...words: string[]): Promise<string> {
  const { code, out, err } = await fleet.idunn(...words);
  assert.equal(code, 0, out + err);
  return out;
}

test('a signed package goes through GitLab’s registry to a fleet that demands the signature', { skip }, async (t) => {
  const [builder, server] = [await makeFleet(t), await makeFleet(t)];
  const host = await asGitLab(t, (await startRegistry(t, 'token')).port);
  for (const fleet of [builder, server]) {
    const logins = join(fleet.work, 'logins');
    await writeFile(logins, JSON.stringify({ auths: { [`${host}/acme`]: LOGIN } }));
    await appendFile(join(fleet.directory, 'fleet.toml'), `[registry]\nauth_file = "${logins}"\n`);
  }
  const key = join(builder.work, 'key');
  await builder.daemon();
  await said(builder, 'up', TARGET);
  const publishers = /\[trust\]: (.*)/.exec(await said(builder, 'key', 'publisher', key))?.[1];
  const push = ['release', 'push', TARGET, `${host}/acme/web:stable`, '--sign-with', key];
  const { out, err } = await builder.idunn(...push);
  assert.match(out + err, /unknown media type.*plain_media_types = true/s);
  await appendFile(join(builder.directory, 'fleet.toml'), 'plain_media_types = true\n');
  await said(builder, ...push);

  await mkdir(join(server.directory, 'policies'), { recursive: true });
  await writeFile(join(server.directory, 'policies/web.toml'), `schema = "idunn.policy/v1"\n[trust]\n${publishers}\n`);
  const source = `[source]\npackage = "${host}/acme/web"\ntag = "stable"\n\n`;
  await server.bind(
    (text) => `policy = "web"\n${text.replace(/\[source\][^]*?(?=\[(?:interpreter|workload))/, source)}`,
  );
  await server.daemon();
  await said(server, 'up', TARGET);
  assert.equal((await fetch(`${server.url}/version`)).status, 200);
});
