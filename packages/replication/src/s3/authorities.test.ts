import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { createBucket } from './bucket.ts';

const certificates = join(import.meta.dirname, '../../../release/src/testing/fixtures/localhost.cert.pem');

test('a store with a private authority is trusted by ca_file, or by the machine’s own certificates', async (t) => {
  const key = readFileSync(certificates.replace('.cert.pem', '.key.pem'));
  const server = createServer({ cert: readFileSync(certificates), key }, (_request, response) =>
    response.end('<ListBucketResult><Name>acme</Name></ListBucketResult>'),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `https://localhost:${(server.address() as AddressInfo).port}/acme`;
  const settings = { url, credentials: { accessKeyId: 'id', secretAccessKey: 'secret' } };
  const listWith = async (more: { caFile?: string }): Promise<string> => {
    const made = await createBucket({ ...settings, ...more });
    const listed = made.ok ? await made.value.objects('').finally(() => made.value.close()) : made;
    return listed.ok ? 'listed' : `${listed.refusal.code}: ${listed.refusal.remedy}`;
  };
  assert.match(await listWith({}), /^bucket-unreachable: .*ca_file/);
  assert.equal(await listWith({ caFile: certificates }), 'listed');
  assert.match(await listWith({ caFile: '/nonexistent' }), /^bucket-ca-unusable/);
  assert.match(await listWith({ caFile: import.meta.filename }), /^bucket-ca-unusable/);

  // OpenSSL's variable stands for the machine's store of certificates.
  const program = `import { createBucket } from ${JSON.stringify(import.meta.resolve('./bucket.ts'))};
const { value } = await createBucket(${JSON.stringify(settings)});
console.log((await value.objects('')).ok);
value.close();`;
  const words = ['--conditions=source', '--input-type=module', '--eval', program];
  const { stdout } = await promisify(execFile)(process.execPath, words, { env: { SSL_CERT_FILE: certificates } });
  assert.equal(stdout, 'true\n');
});
