import { appendFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { sweep } from './lib/cancel-sweep.ts';
import { NO_DOCKER, startDocker } from './lib/docker.ts';
import { makeFleet } from './lib/fleet.ts';
import { jobsOf, rebind } from './lib/long-jobs.ts';
import { makeImage } from './lib/podman.ts';
import { preloadProbe } from './lib/probed.ts';

const probe = preloadProbe();

test('cancelled jobs of an image leave nothing behind in the daemon', { skip: NO_DOCKER }, async (t) => {
  const fleet = await makeFleet(t);
  const { socket } = await startDocker(t);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  await mkdir(join(fleet.repository, 'echo'));
  await makeImage(join(fleet.repository, 'echo'), {});
  // The mode makes Idunn copy the file into a permission layer.
  await addAttended(fleet, {
    target: 'echo',
    user: 'irc',
    files: {
      Dockerfile: 'FROM scratch\nCOPY root /\nCOPY --chmod=600 noise /\nUSER 1000\nCMD ["/bin/sh", "-c", "exit 3"]\n',
    },
    service:
      'image = { dockerfile = "echo/Dockerfile", context = "echo", seal = "layers" }\nport = 80\nprotocol = "http"',
    health: 'kind = "http"\npath = "/"',
    binding: '[endpoint]\n[runner.dockerfile]\nkind = "dockerfile"\n',
  });
  await fleet.edit('deployment/echo.toml', (text) => text.replace(/\[\[artifact[^]*artifact = "app"/, '[service]'));
  await rebind(fleet, (text) => text.replace('single_process = true', 'driver = "container"'));
  const [daemon, jobs] = [await probe(fleet, await fleet.daemon()), jobsOf(fleet)];
  const trial = { ...jobs.trial, prepare: jobs.fetch.prepare };

  for (const during of ['/build', '/images/load']) {
    await t.test(`the engine’s ${during}`, (inner) => sweep(inner, [daemon], { ...trial, during }));
  }
  await t.test('a whole build', (inner) => sweep(inner, [daemon], trial));
  await t.test('a trial in a container', (inner) => sweep(inner, [daemon], jobs.trial));
});
