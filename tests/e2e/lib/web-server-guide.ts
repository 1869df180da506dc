import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { removeFleetGroups } from '@idunn/drivers';
import { freePort } from '@idunn/router/testing';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { followGuide, readerHomes } from './guide.ts';
import { startPebble } from './pebble.ts';
import { NODE } from './routed-agent.ts';
import { until } from './until.ts';

/** Follows the guide with a directory as `web1`, Pebble as the authority, and every address on loopback. */
export async function followWebServer(t: TestContext): Promise<void> {
  // Hooks run in the order of their registration, and the agent must end before its files are removed.
  let endAgent = async (): Promise<void> => undefined;
  t.after(() => endAgent());
  const reader = await (await readerHomes(t))();
  const [web1, root] = [join(dirname(reader.fleet), 'web1'), join(reader.home, 'root.pem')];
  const directory = join(reader.home, '.idunn-agent');
  const [httpPort, tlsPort, hubPort] = [await freePort(), await freePort(), await freePort()];
  const pebble = await startPebble(t, { httpPort, tlsPort });
  await mkdir(web1);
  await writeFile(root, await pebble.root());
  await writeFile(join(reader.home, '.curlrc'), `connect-to = "::127.0.0.1:${tlsPort}"\ncacert = "${root}"\n`);

  async function runAgent(): Promise<void> {
    const env = { PATH: process.env['PATH'], HOME: reader.home };
    const agent: ChildProcess = spawn(NODE, [join(web1, 'idunn-agent'), 'run'], { env });
    const ended = once(agent, 'exit');
    endAgent = async () => {
      agent.kill('SIGKILL');
      await ended;
      await endFleet({ fleet: directory, runtime: join(directory, 'run') });
      removeFleetGroups('fleet.web1', null);
    };
    let said = '';
    for (const stream of [agent.stdout, agent.stderr]) stream?.on('data', (text) => (said += text));
    await until(
      () => said,
      (text) => text.includes('Attached'),
    );
  }

  /** Makes the two edits that the page gives in prose, and moves the route to loopback. */
  async function editBinding(): Promise<void> {
    const file = join(reader.fleet, 'bindings/hits.toml');
    const text = (await readFile(file, 'utf8'))
      .replace(/^path = .*/m, `path = "${NODE}"`)
      .replace(/^user = .*\n/m, '')
      .replace(/host = ".*", port = 443/, `host = "127.0.0.1", port = ${tlsPort}`)
      .replace(/host = ".*", port = 80\b/, `host = "127.0.0.1", port = ${httpPort}`);
    assert.equal(text.match(/host = "127\.0\.0\.1"/g)?.length, 2);
    await writeFile(file, text);
  }

  let code = '';
  await followGuide('manual-agent', reader, {
    from: '## Example: a web server',
    replace: {
      '10.8.0.1:7443': `127.0.0.1:${hubPort}`,
      'https://acme-v02.api.letsencrypt.org/directory': `${pebble.directory}"\n+ca_file = "${pebble.caFile}`,
      'places = [': `places = ["${pebble.caFile}", `,
      'scp -r': 'cp -r',
      'deploy@web1:': web1,
      '/home/deploy': web1,
      '/usr/bin/node': NODE,
      // `install` needs a user's systemd. The test runs the agent itself, and `doctor` checks that it is attached.
      'idunn-agent install': 'idunn-agent doctor',
    },
    fill: (word) => (word === 'CODE' ? code : word),
    async after(words, said) {
      code = /--code (\S+)/.exec(said)?.[1] ?? code;
      if (words.includes('--domain')) await editBinding();
      if (words.includes('join')) await runAgent();
      if (words.includes('doctor')) assert.match(said, /powers +uploads, route/);
    },
  });
}
