import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { runPlain } from './lib/plain-compose.ts';

const skip = await enterComposeHost();

const site = (more = ''): string =>
  `services:\n  web: { image: busybox, init: true, command: httpd -f -h /etc, ports: ["8080:80"], ${more} }\n`;

test('a take-over behind a firewall is refused until its port is open, or the owner insists', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'walled', { 'compose.yaml': site() });
  await using old = await runPlain(project, 'walled');
  // The tests' Docker host has a network of its own.
  const rule = ['INPUT', '!', '-i', 'lo', '-p', 'tcp', '--dport', '8080', '-j', 'DROP'];
  execFileSync('iptables', ['-A', ...rule]);
  t.after(() => void execFileSync('iptables', ['-D', ...rule]));

  const { out, err } = await project.idunn('up', 'walled', '--yes', '--allow-root', '--take-over', 'walled');
  assert.match(
    out + err,
    /closes port 8080[^]*iptables -I INPUT -p tcp --dport 8080 -j ACCEPT[^]*--grant closed-ports/,
  );
  assert.deepEqual(await old.states(), ['web running no']);
  assert.match(await project.must('up', 'walled', '--grant', 'closed-ports'), /warning: .*closes port 8080/);
  assert.match(await project.must('status', 'walled'), /closes port 8080/);
});

test('a first up stands in for another proxy’s login, and ends with its address', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const labels = 'labels: ["traefik.http.routers.web.middlewares=authelia@docker"]';
  const project = await addProject(fleet, 'admin', { 'compose.yaml': site(labels) });
  const { out, err } = await project.idunn('up', 'admin', '--yes', '--allow-root');
  assert.match(err, /protects web with authelia.*\n.*idunn password set admin/);
  assert.match(out, / http:\/\/127\.0\.0\.1:8080\/?\n$/);
  assert.doesNotMatch(out, /^ +snapshot |not rehearsed/m);
});
