// A first deployment that cannot succeed says why, and does not block the command that mends it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { enterComposeHost, noImages } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = (await enterComposeHost()) || noImages('nginx');

const APP = `#!/bin/sh
case "$MODE" in
  serve) echo hello > /tmp/index.html; exec httpd -f -p 8000 -h /tmp ;;
  hang) exec sleep 1d ;;
  *) echo 'No module named psycopg'; exit 3 ;;
esac
`;

const FILES = {
  'compose.yaml': `services:
  nginx: { image: nginx, ports: ['127.0.0.1:8080:80'], depends_on: [web], volumes: ['./conf:/etc/nginx/conf.d:ro'] }
  web: { build: ./web, init: true, environment: { MODE: '\${MODE:-exit}' } }
  optional: { image: busybox, command: 'false', restart: 'no' }
`,
  'conf/app.conf': `resolver 127.0.0.11; resolver_timeout 1s;
server { listen 80; location / { set $app web; proxy_pass http://$app:8000; } }
`,
  'web/Dockerfile': 'FROM busybox\nCOPY app /app\nCMD ["/app"]\n',
  'web/app': APP,
};

test('an app that exits or hangs behind nginx is named, and a changed variable mends it', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', FILES);

  const exited = await project.idunn('up', 'shop', '--yes', '--allow-root');
  assert.match(exited.out, /waiting on .*web exited with code 3/);
  assert.match(exited.out + exited.err, /does not come up, and the container web exited with code 3.*psycopg/s);

  await project.must('env', 'set', 'shop', 'MODE=hang');
  const hanging = project.idunn('up', 'shop');
  await until(
    () => project.containers(),
    ({ nginx }) => nginx?.state === 'running',
    { limitMs: 120_000, againMs: 500 },
  );
  assert.match(await project.idunn('status', 'shop').then(({ out }) => out), /container nginx +running.* nginx\b/);
  const mended = await project.must('env', 'set', 'shop', 'MODE=serve');
  assert.match(mended, /The container optional exited with code 1\. The project runs without it/);
  const { out, err } = await hanging;
  assert.match(out + err, /ended it for a later command, because the start has stalled/);
  assert.equal(await (await fetch(await project.url())).text(), 'hello\n');

  // Now a version serves, so a change has to wait until the next start has stalled.
  // The new version passes its rehearsal, because a copy has no default route.
  const hangsWhenLive = 'test "$MODE" = serve && ip route | grep -q default && exec sleep 1d\n';
  await project.commit({
    'web/app': APP.replace('case', () => `${hangsWhenLive}case`).replace('serve)', 'serve | mended)'),
  });
  const stalling = project.idunn('up', 'shop');
  await until(
    () => project.idunn('status', 'shop'),
    (status) => /has stalled/.test(status.out),
    { limitMs: 180_000, againMs: 2_000 },
  );
  await project.must('env', 'set', 'shop', 'MODE=mended');
  assert.notEqual((await stalling).code, 0);
  assert.equal(await (await fetch(await project.url())).text(), 'hello\n');
});
