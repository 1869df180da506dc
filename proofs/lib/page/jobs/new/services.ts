import { join } from 'node:path';
import { smartServer, sshServer } from '@idunn/drivers/testing';
import { serveImages } from '../../../../../tests/e2e/lib/podman.ts';
import { type Claim, claim } from '../../../proof.ts';
import { MARKUP, type NewForm, SECRET } from './form.ts';

/** Answers with its environment. */
export const APP = {
  'app.py': `import http.server, json, os
key = os.environ["STRIPE_API_KEY"]
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(dict(os.environ)).encode())
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
`,
  'app.json': JSON.stringify({ env: { STRIPE_API_KEY: { description: MARKUP, required: true } } }),
};

const WIKI = `#!/usr/bin/perl
socket(my $server, 2, 1, 0); bind($server, pack("Sna4x8", 2, 3000, "")) or die $!; listen($server, 64);
$SIG{PIPE} = "IGNORE";
while (accept(my $client, $server)) {
  while (<$client>) { last if /^\\r?$/ }
  print $client "HTTP/1.0 200 OK\\r\\n\\r\\n$ENV{TOKEN}";
}
`;

export async function withToken({ page, fleet, scope, look, fill, press, ...form }: NewForm): Promise<Claim> {
  await form.commit('shop', APP);
  const url = await smartServer(scope, fleet.work, ({ headers }, response) => {
    const isDenied = headers.authorization !== `Basic ${btoa(`x-access-token:git-${SECRET}`)}`;
    if (isDenied) response.writeHead(401, { 'www-authenticate': 'Basic' }).end();
    return isDenied;
  });
  await page.goto('/new');
  await fill('Repository URL', ` git clone ${url}/shop `);
  await form.refusedAfter('Continue', 'is private, or does not exist');
  await fill('Access token', `git-${SECRET}`);
  await page.getByText('Environment variables').click();
  await fill('Variables', `# Pasted\r\nexport GREETING="${MARKUP} {a}"\r\n`);
  await press('Continue');
  await fill('STRIPE_API_KEY', SECRET);
  await press('Continue');
  await page.getByText('How shop will run').waitFor();
  await look('repository');
  const planted = await page.locator('#planted').count();
  await press('Deploy shop');
  const { GREETING, STRIPE_API_KEY } = JSON.parse(await form.served('shop'));
  const hasValues = GREETING === `${MARKUP} {a}` && STRIPE_API_KEY === SECRET;
  return claim('a repository behind a token goes live with the value that was asked for', hasValues && planted === 0);
}

export async function withDeployKey({ page, fleet, scope, look, fill, press, ...form }: NewForm): Promise<Claim> {
  const server = await sshServer(scope, join(fleet.work, 'sshd'));
  await page.goto('/new');
  await fill('Repository URL', server.url + (await form.commit('site', { 'public/index.html': 'over ssh' })));
  await fill('Name (optional)', 'My Site');
  await form.refusedAfter('Continue', 'read-only deploy key');
  await page.getByLabel('publishes the fingerprint').check();
  await form.refusedAfter('Continue', 'does not accept the deploy key');
  await look('deploy-key');
  await server.authorize(await page.getByText(/^ssh-ed25519 /).innerText());
  await press('Continue');
  await press('Deploy my-site');
  return claim(
    'a repository goes live with the deploy key that the page showed',
    (await form.served('my-site')) === 'over ssh',
  );
}

export async function fromImage({ page, scope, look, fill, press, ...form }: NewForm): Promise<Claim> {
  const config = { Cmd: ['wiki'], ExposedPorts: { '3000/tcp': {} } };
  const wiki = { programs: ['/usr/bin/perl'], files: { '/usr/bin/wiki': WIKI }, homes: { '/dev': 0 }, config };
  const { address } = await serveImages(scope, { 'wiki:1': wiki }, `robot:pull-${SECRET}`);
  await page.goto('/new');
  await page.getByLabel('Docker image').check();
  await fill('Image name', `docker pull ${address}/wiki:1`);
  await form.refusedAfter('Continue', 'give a user name and a token');
  await fill('User name', 'robot');
  await fill('Access token', `pull-${SECRET}`);
  await page.getByText('Environment variables').click();
  await fill('Secrets', `TOKEN=${SECRET}`);
  await page.getByText('More options').click();
  await fill('Volumes', `${form.fleet.work}/shop:/data`);
  await form.refusedAfter('Continue', 'Only the operator mounts');
  await fill('Volumes', '/data');
  await press('Continue');
  await page.getByText('keeps /data').waitFor();
  await look('image');
  await press('Deploy wiki');
  return claim(
    'an image of a private registry goes live, and a mount is refused',
    (await form.served('wiki')) === SECRET,
  );
}
