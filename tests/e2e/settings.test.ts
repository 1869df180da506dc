import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { get } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { json } from './lib/world.ts';

const SERVER = `import { createServer } from 'node:http';
import { readFileSync } from 'node:fs';
const secret = readFileSync(process.env.IDUNN_ACTIVATION_DIRECTORY + '/secrets/token', 'utf8');
createServer((_, response) => response.end(JSON.stringify([process.env.GREETING, secret])))
  .listen(Number(process.argv[2]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

test('up and restart both take changed settings and secrets', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 18;
  const token = join(fleet.work, 'token');
  const keep = (secret: string): Promise<void> => writeFile(token, secret, { mode: 0o600 });
  await keep('one');
  await addAttended(fleet, {
    target: 'greeter',
    files: { 'server.mjs': SERVER },
    service: `path = "server.mjs"
interpreter = "node"
args = ["{endpoint-port}"]
required_environment = ["GREETING"]
secrets = ["token"]
protocol = "http"
routed = true`,
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200\ntimeout_ms = 1000\nfreshness_ms = 5000',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `\n[environment]\nGREETING = "hello"\n\n[secret.token]\nfile = "${token}"\n`,
  });
  const binding = join(fleet.directory, 'bindings/greeter.toml');
  const greet = async (from: string, to: string): Promise<void> =>
    writeFile(binding, (await readFile(binding, 'utf8')).replace(`"${from}"`, `"${to}"`));
  const told = async (...words: string[]): Promise<unknown> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return json(`http://127.0.0.1:${port}`, '/');
  };
  assert.deepEqual(await told('up', 'greeter'), ['hello', 'one']);
  await greet('hello', 'good morning');
  assert.deepEqual(await told('up', 'greeter'), ['good morning', 'one']);
  await keep('two');
  assert.deepEqual(await told('up', 'greeter'), ['good morning', 'two']);
  await greet('good morning', 'good evening');
  assert.deepEqual(await told('restart', 'greeter'), ['good evening', 'two']);
  await keep('three');
  assert.deepEqual(await told('restart', 'greeter'), ['good evening', 'three']);

  await t.test('a port that is taken now keeps no service from its restart as it was sealed', async () => {
    const sealed = await readFile(binding, 'utf8');
    const other = createServer().listen(0, '127.0.0.1');
    await once(other, 'listening');
    const taken = (other.address() as AddressInfo).port;
    await writeFile(binding, sealed.replace(`${port}`, `${taken}`).replace('good evening', 'good night'));
    const { code, out, err } = await fleet.idunn('restart', 'greeter');
    assert.equal(code, 0, out + err);
    assert.match(err, /^greeter restarts with the release that it had\. port-taken: /);
    assert.deepEqual(await json(`http://127.0.0.1:${port}`, '/'), ['good evening', 'three']);
    other.close();
    await writeFile(binding, sealed);
  });

  await t.test('a route moves from HTTP to HTTPS on its own address, by one deployment', async () => {
    const pair = { certificate: join(fleet.work, 'tls.pem'), key: join(fleet.work, 'tls.key') };
    const words = ['-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=greeter', '-days', '2'];
    const files = ['-keyout', pair.key, '-out', pair.certificate];
    execFileSync('openssl', ['req', '-x509', ...words, ...files], { stdio: 'ignore' });
    await chmod(pair.key, 0o600);
    const secure = `\n[route.tls]\ncertificate = "${pair.certificate}"\nkey = "${pair.key}"\n`;
    await writeFile(binding, (await readFile(binding, 'utf8')) + secure);
    const { code, out, err } = await fleet.idunn('up', 'greeter');
    assert.equal(code, 0, out + err);
    const options = { host: '127.0.0.1', port, rejectUnauthorized: false };
    const status = await new Promise((resolve, reject) =>
      get(options, (answer) => resolve(answer.resume().statusCode)).on('error', reject),
    );
    assert.equal(status, 200);
  });
});

test('a changed build secret builds anew, and an unchanged one changes no plan', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 18;
  const server = SERVER.replace(/readFileSync\(process.*/, "readFileSync('baked', 'utf8');");
  await addAttended(fleet, {
    target: 'baker',
    files: { 'server.mjs': server },
    service: 'path = "server.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    recipe: `[runner.build]\nprograms = ["sh"]\nenvironment = ["TOKEN"]
[[step]]\nid = "bake"\nprofile = "build"\nargv = ["sh", "-c", "printf $TOKEN > baker/baked"]`,
    binding: `[runner.build]\nkind = "host-native"\nallowed_programs = { sh = "/bin/sh" }
environment = { TOKEN = { secret = "token" } }\n[secret.token]\nfile = "${join(fleet.work, 'token')}"`,
  });
  const upWith = async (token: string) => {
    await writeFile(join(fleet.work, 'token'), token, { mode: 0o600 });
    const { outcome } = await fleet.up('baker');
    assert.equal(outcome.refusal, null);
    return [outcome.outcome, await json(`http://127.0.0.1:${port}`, '/')];
  };
  assert.deepEqual(await upWith('one'), ['admitted', [null, 'one']]);
  assert.doesNotMatch((await fleet.idunn('plan', 'baker', '--json')).out, /cacheClearedBy/);
  assert.deepEqual(await upWith('two'), ['admitted', [null, 'two']]);
  assert.notEqual((await upWith('two'))[0], 'admitted');
});
