import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ChangeDomainsRequest } from '@idunn/client';
import { type BindingDocument, bindTogether, boundWebsites } from '@idunn/config';
import { binding, valueOf } from '@idunn/config/testing';
import { addressesOf } from './address.ts';
import { requestedEdit } from './edit-request.ts';
import { withHostVariables } from './host-variables.ts';
import type { DomainDeps } from './list.ts';
import { protectionNotes } from './notes.ts';

const PASSWORD = `password = { user = "guest", hash = "scrypt:${'0'.repeat(32)}:${'0'.repeat(64)}" }`;
const HTTPS = 'listen = { host = "0.0.0.0", port = 443 }\ntls = { acme = true }';

const project = (route: string, more = ''): BindingDocument =>
  binding(`schema = "idunn.binding/v1"\ntarget = "shop"
source = { push = true, minimum_revision = "${'a'.repeat(40)}" }
state = { root = "/srv/shop" }
[compose]\nwebsite = "web:80"\n[route]\n${route}\n${more}\n`);
const SHOP = project(`${HTTPS}\nnames = ["a.org"]`);

const PORTS = { web: [80], api: [8000], admin: [9000, 9001], mail: [8025], bare: [], tool: [1, 2] };
const services = Object.entries(PORTS).map(([name, ports]) => ({
  name,
  ports: ports.map((port) => ({ port, protocol: 'tcp', published: name === 'mail' ? 7001 : null })),
}));
const declared = { routes: [{ service: 'tool', port: 2 }] };
const deps = {
  hosts: { local: { release: { surveyProject: async () => ({ ok: true, value: { services, declared } }) } } },
} as unknown as DomainDeps;
const attempt = (bound: BindingDocument, request: ChangeDomainsRequest) =>
  requestedEdit(deps, { bound, others: [], live: undefined }, request);

async function changed(first: BindingDocument, ...requests: ChangeDomainsRequest[]): Promise<BindingDocument> {
  let bound = first;
  for (const request of requests) {
    bound = binding(withHostVariables(bound, valueOf(await attempt(bound, request)).edited).text);
    assert.deepEqual(bindTogether([bound]).faults, []);
  }
  return bound;
}

/** Each address with its website's name, and with `*` if that has a password. A port on loopback is `local`. */
const table = ({ binding: bound }: BindingDocument): string =>
  [...addressesOf(bound)]
    .map(
      ([address, { website }]) =>
        `${address.replace(/127.0.0.1:\d+/, 'local')} ${website.name}${website.password ? '*' : ''}`,
    )
    .join(', ');

test('an address joins the website that fits it, and goes again without a trace', async () => {
  const added = await changed(
    SHOP,
    { add: ['api.a.org', 'api.b.org'], to: 'api' },
    { add: ['a.org/api', 'https://a.org/ws/'], to: 'api.a.org' },
    { add: [':8080'], to: 'admin:9000' },
  );
  assert.equal(
    table(added),
    'a.org web, api.a.org api, api.b.org api, a.org/api api-2, a.org/ws api-2, 0.0.0.0:8080 admin',
  );
  const removed = await changed(
    added,
    { remove: ['a.org/ws', 'API.b.org.', ':8080'] },
    { remove: ['api', 'a.org/api'] },
  );
  assert.deepEqual(removed.binding, SHOP.binding);
});

test('what is unclear is refused with the choices', async () => {
  const refusal = async (request: ChangeDomainsRequest): Promise<string> => {
    const outcome = await attempt(await changed(SHOP, { add: ['api.a.org'], to: 'api' }), request);
    return outcome.ok ? 'accepted' : `${outcome.refusal.reason} ${outcome.refusal.remedy}`;
  };
  assert.match(await refusal({ add: ['b.org'], to: 'admin' }), /--to admin:9000 or --to admin:9001/);
  assert.match(await refusal({ add: ['b.org'], to: 'bare' }), /EXPOSE: --to bare:PORT/);
  assert.equal(await refusal({ add: ['b.org'], to: 'tool' }), 'accepted');
  assert.match(await refusal({ add: ['api.a.org'] }), /belongs to the website api/);
  assert.match(await refusal({ add: [':8080'] }), /Add --to/);
  assert.match(await refusal({ add: ['b.org'], to: 'api', stripPrefix: true }), /with a path/);
  assert.match(await refusal({ remove: ['a.org/api'] }), /Name one of a.org, api.a.org/);
});

test('a password follows its container, its path and its address', async () => {
  const shop = project(
    `${HTTPS}\nnames = ["a.org"]`,
    `[compose.websites.admin]\nto = "admin:9000"\n${HTTPS}\nnames = ["admin.a.org"]\n${PASSWORD}`,
  );
  const after = async (...requests: ChangeDomainsRequest[]) =>
    table(await changed(shop, ...requests)).replace('a.org web, ', '');
  assert.equal(await after({ add: [':8080'], to: 'admin' }), 'admin.a.org admin*, 0.0.0.0:8080 admin-2*');
  assert.equal(await after({ add: ['admin.a.org/api'], to: 'api' }), 'admin.a.org admin*, admin.a.org/api api*');
  assert.equal(await after({ add: ['admin.a.org'], to: 'web' }), 'admin.a.org web-2*');
  assert.equal(await after({ remove: ['admin.a.org'] }), 'local admin*');
  assert.equal(await after({ remove: ['admin.a.org'] }, { add: ['b.org'], to: 'admin' }), 'b.org admin*');

  const otherPort = await changed(shop, { add: ['b.org'], to: 'admin:9001' });
  assert.match(
    protectionNotes(shop.binding, otherPort.binding).join(),
    /NOT protected, and leads to the same container as admin/,
  );
});

test('beside a website with a login, the advice for an open one is a login too', async () => {
  const shop = project(
    `${HTTPS}\nnames = ["a.org"]`,
    `[compose.websites.admin]\nto = "admin:9000"\n${HTTPS}\nnames = ["admin.a.org"]\nlogin = {}`,
  );
  const { binding } = await changed(shop, { add: ['b.org'], to: 'admin:9001' });
  assert.match(protectionNotes(shop.binding, binding).join(), /To protect it: idunn domain login \S+ --website/);
});

test('the paths of a website follow its domains, so that none opens /admin', async () => {
  const local = 'listen = { port = 8100 }';
  const shop = project(local, `[compose.websites.admin]\nto = "web:80"\n${local}\nprefixes = ["/admin"]\n${PASSWORD}`);
  const named = await changed(shop, { add: ['a.org'], redirect: true }, { add: ['b.org'] });
  assert.equal(table(named), 'a.org web, b.org web, www.a.org web, a.org/admin admin*, b.org/admin admin*');
  assert.equal(table(await changed(named, { remove: ['a.org', 'b.org'] })), 'local web, local/admin admin*');
  assert.equal(
    table(await changed(shop, { add: [':8100'], to: 'web' })),
    '0.0.0.0:8100 web, 0.0.0.0:8100/admin admin*',
  );
});

test('the removal of a protected path says that the website above it now serves that path', async () => {
  const admin = `[compose.websites.admin]\nto = "web:80"\n${HTTPS}\nnames = ["a.org"]\nprefixes = ["/admin"]`;
  const shop = project(`${HTTPS}\nnames = ["a.org"]`, `${admin}\n${PASSWORD}`);
  const notesAfter = async (typed: string): Promise<string> =>
    protectionNotes(shop.binding, (await changed(shop, { remove: [typed] })).binding).join();
  for (const typed of ['a.org/admin', 'admin']) assert.match(await notesAfter(typed), /a.org\/admin is now open/);
  assert.equal(await notesAfter('a.org'), '');
});

test('a published port that a website gives up stays open only with a grant, and only if it was open', async () => {
  async function after(grant: string, protection: string, request: ChangeDomainsRequest) {
    const mail = `[compose.websites.mail]\nto = "mail:8025"\nlisten = { host = "0.0.0.0", port = 7001 }\n${protection}`;
    const { text } = project(`${HTTPS}\nnames = ["a.org"]`, mail).document;
    const shop = binding(text.replace('[compose]\n', `[compose]\ngrants = ["${grant}"]\n`));
    const { edited, portNotes } = valueOf(await attempt(shop, request));
    const { grants, other_ports: otherPorts } = edited.binding.compose ?? {};
    return [grants?.join(), otherPorts, /Port 7001 .*?(open|closed)/.exec(portNotes.join())?.[1]];
  }
  const [grant, getsDomain] = ['port:0.0.0.0:7001', { add: ['mail.a.org'], to: 'mail' }];
  assert.deepEqual(await after(grant, '', getsDomain), [grant, undefined, 'open']);
  assert.deepEqual(await after(grant, PASSWORD, getsDomain), ['', undefined, 'closed']);
  assert.deepEqual(await after(grant, PASSWORD, { add: ['b.org'] }), [grant, undefined, undefined]);
  for (const remove of [['mail'], [':7001']]) {
    assert.deepEqual(await after(grant, PASSWORD, { remove }), ['', 'closed', 'closed']);
    assert.deepEqual(await after('root', '', { remove }), ['root', 'closed', 'closed']);
  }
  const [rest] = await after('port:[::1]:7000-7003', 'allow = ["10.0.0.1"]', getsDomain);
  assert.equal(rest, 'port:[::1]:7000,port:[::1]:7002-7003');
});

test('only the variables of the changed website follow', async () => {
  const shop = project(
    `${HTTPS}\nnames = ["a.org"]`,
    `[compose.websites.api]\nto = "api:8000"\nlisten = { port = 8101 }\n[environment]
SERVICE_URL_WEB = "https://a.org"\nALLOWED_HOSTS = "localhost"
SERVICE_URL_API = "http://127.0.0.1:8101/v1"\nSERVICE_FQDN_API = "127.0.0.1:8101"`,
  );
  const named = await changed(shop, { add: ['api.a.org'], to: 'api' });
  const expected = { SERVICE_URL_API: 'https://api.a.org/v1', SERVICE_FQDN_API: 'api.a.org' };
  assert.deepEqual(named.binding.environment, { ...shop.binding.environment, ...expected });
  assert.equal(boundWebsites(named.binding).length, 2);
});
