import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DeclaredRoute } from '@idunn/release';
import type { ComposeModel } from '../../model.ts';
import { TREE_PATH } from '../../names.ts';
import { declarationsOf } from './declarations.ts';
import { withoutProxies, withoutServices } from './left-out.ts';

type Services = ComposeModel['services'];

const HASH = '$$2y$$05$$abcdefghijklmnopqrstuv';
const [ROUTER, DEFINES] = ['traefik.http.routers', 'traefik.http.middlewares'];
const HOST = { [`${ROUTER}.web.rule`]: 'Host(`a.example`)' };
const USES = `${ROUTER}.web.middlewares`;

const read = (services: Services, caddyfile?: string) => declarationsOf({ services }, [], () => caddyfile);

/** Such as `a.example/api > api:80 strips basicauth`. A partial route begins with `?`. */
const lineOf = ({
  domain,
  path,
  service,
  port,
  stripsPath,
  redirectsTo,
  protections,
  isPartial,
  ...more
}: DeclaredRoute) =>
  [
    `${isPartial ? '?' : ''}${domain ?? '*'}${path}${more.matchesText ? '*' : ''} >`,
    redirectsTo ?? `${service}:${port}`,
    ...(stripsPath ? ['strips'] : []),
    ...(more.addsPath ? [`adds ${more.addsPath}`] : []),
    ...protections.map(({ kind, allow }) => (allow ? `${kind}=${allow.join()}` : kind)),
  ].join(' ');
const routesOf = (services: Services, caddyfile?: string) => read(services, caddyfile).routes.map(lineOf);
const labelled = (labels: Record<string, string>) => ({ web: { labels, expose: ['8080', '3000'] } });

test('Traefik’s routers give their domains and paths, and the port of their service or else the lowest', () => {
  const api = {
    [`${ROUTER}.api.rule`]: '(Host(`A.example`) || Host(`b.example`)) && PathPrefix(`/api/`)',
    [`${ROUTER}.api.middlewares`]: 'cut@docker',
    [`${ROUTER}.api.service`]: 'rest',
    [`${DEFINES}.cut.stripPrefix.prefixes`]: '/api',
    'traefik.http.services.rest.loadBalancer.server.port': '8000',
    'traefik.http.services.metrics.loadbalancer.server.port': '9000',
  };
  assert.deepEqual(routesOf({ ...labelled(HOST), api: { deploy: { labels: api } } }), [
    'a.example > web:3000',
    'a.example/api > api:8000 strips',
    'b.example/api > api:8000 strips',
  ]);
  assert.deepEqual(routesOf(labelled({ ...HOST, 'traefik.enable': 'false' })), []);
  assert.deepEqual(routesOf(labelled({ ...HOST, [`${ROUTER}.web.service`]: 'api@internal' })), []);
});

test('a redirect of www is read by trying its pattern, and one to HTTPS is nothing', () => {
  const labels = {
    [`${ROUTER}.web.rule`]: 'Host(`a.example`, `www.a.example`)',
    [USES]: 'bare',
    [`${DEFINES}.bare.redirectregex.regex`]: '^https?://www\\.(.+)',
    [`${DEFINES}.bare.redirectregex.replacement`]: 'https://$${1}',
    [`${ROUTER}.all.rule`]: 'HostRegexp(`.+`)',
    [`${ROUTER}.all.middlewares`]: 'secure',
    [`${DEFINES}.secure.redirectscheme.scheme`]: 'https',
  };
  assert.deepEqual(routesOf(labelled(labels)), ['a.example > web:3000', 'www.a.example > a.example']);
  assert.deepEqual(read(labelled(labels)).unread, []);
  const slow = read(labelled({ ...labels, [`${DEFINES}.bare.redirectregex.regex`]: '^(.*)*x$$' }));
  assert.match(slow.unread[0]?.text ?? '', /does not apply Traefik’s middleware bare/);
});

test('the router that only redirects HTTP to HTTPS is no website beside the one that serves', () => {
  for (const redirect of ['secure', 'redirect-to-https@file']) {
    const plain = {
      [`${ROUTER}.http.rule`]: 'Host(`a.example`)',
      [`${ROUTER}.http.entrypoints`]: 'web',
      [`${ROUTER}.http.middlewares`]: redirect,
      [`${DEFINES}.secure.redirectscheme.scheme`]: 'https',
    };
    const hook = { [`${ROUTER}.web.rule`]: 'Host(`a.example`) && PathPrefix(`/hook`)' };
    assert.deepEqual(routesOf(labelled({ ...plain, ...hook })), ['a.example/hook* > web:3000']);
    assert.deepEqual(routesOf(labelled(plain)), ['a.example > web:3000']);
  }
});

test('a router without a container gives its redirect, or a warning', () => {
  const labels = {
    ...HOST,
    [`${ROUTER}.www.rule`]: 'Host(`www.a.example`)',
    [`${ROUTER}.www.service`]: 'noop@internal',
    [`${ROUTER}.www.middlewares`]: 'bare',
    [`${DEFINES}.bare.redirectregex.regex`]: '^https://www\\.(.+)',
    [`${DEFINES}.bare.redirectregex.replacement`]: 'https://$${1}',
  };
  assert.deepEqual(routesOf(labelled(labels)), ['a.example > web:3000', 'www.a.example > a.example']);
  const elsewhere = read(labelled({ ...labels, [`${DEFINES}.bare.redirectregex.replacement`]: 'https://a.example/x' }));
  assert.equal(elsewhere.routes.length, 1);
  assert.match(elsewhere.unread[0]?.text ?? '', /router www, which has no container/);
});

test('the settings of the project’s own Traefik protect its routers, or keep them from being served', () => {
  const web = { labels: { ...HOST, [`${ROUTER}.web.entrypoints`]: 'web-secure' } };
  const behind = (proxy: object) => routesOf({ proxy: { image: 'traefik', ...proxy }, web }).join();
  const flag = (entryPoint: string) => ({ command: [`--entryPoints.${entryPoint}.http.middlewares=sso@file`] });
  assert.equal(behind(flag('web-secure')), 'a.example > web:null sso@file');
  assert.equal(behind(flag('other')), 'a.example > web:null');
  assert.equal(
    behind({ environment: { TRAEFIK_PROVIDERS_DOCKER_EXPOSEDBYDEFAULT: 'false' } }),
    '?a.example > web:null',
  );
});

test('every setting that may keep visitors out is a protection, and no hash is repeated', () => {
  const expected = [
    [{ [USES]: 'gate', [`${DEFINES}.gate.basicAuth.users`]: `admin:${HASH}` }, 'a.example > web:3000 basicauth'],
    [
      { [USES]: 'in', [`${DEFINES}.in.ipallowlist.sourcerange`]: '192.0.2.0/24, ::1' },
      'a.example > web:3000 ipallowlist=192.0.2.0/24,::1',
    ],
    [{ [USES]: 'in', [`${DEFINES}.in.ipwhitelist.sourcerange`]: '' }, 'a.example > web:3000 ipwhitelist'],
    [{ [USES]: 'redirect-to-https@file, authelia@file,gzip' }, 'a.example > web:3000 authelia@file'],
    [
      { [USES]: 'all', [`${DEFINES}.all.chain.middlewares`]: 'all,sso', [`${DEFINES}.sso.forwardauth.address`]: 'x' },
      'a.example > web:3000 forwardauth',
    ],
    [{ [`${USES}[0]`]: 'gzip', [`${USES}[1]`]: 'sso@file' }, 'a.example > web:3000 sso@file'],
    [{ [USES]: 'lan-only-https@file' }, 'a.example > web:3000 lan-only-https@file'],
    [{ [USES]: 'logto@file' }, 'a.example > web:3000 logto@file'],
    [{ [`${ROUTER}.web.entryPoints`]: 'websecure-internal, VPN' }, 'a.example > web:3000 entrypoints'],
    [{ [`${ROUTER}.web.entryPoints`]: 'websecure,vpn' }, 'a.example > web:3000'],
    [{ [`${ROUTER}.web.rule`]: 'Host(`a.example`) && ClientIP(`10.0.0.1`)' }, 'a.example > web:3000 clientip=10.0.0.1'],
    [
      { [`${ROUTER}.web.rule`]: 'Host(`a.example`) && Path(`/login`)', [USES]: 'auth' },
      'a.example/login > web:3000 auth',
    ],
    [{ [`${ROUTER}.web.rule`]: 'Host(`a.example`', [USES]: 'auth' }, '?* > web:3000 auth'],
    [{ [`${DEFINES}.unused.basicauth.users`]: HASH }, '?* > web:null basicauth'],
    [{ 'traefik.frontend.auth.basic.users': HASH }, '?* > web:null frontend.auth'],
  ] as const;
  for (const [labels, line] of expected) {
    assert.equal(routesOf(labelled({ ...HOST, ...labels })).at(-1), line);
    assert.doesNotMatch(JSON.stringify(read(labelled({ ...HOST, ...labels }))), /abcdef/);
  }
});

test('what Idunn cannot follow is said, without its values, and is not proposed', () => {
  const expected = [
    [{ [`${ROUTER}.web.rule`]: 'Host(`a.example`) && Header(`X-Token`, `hunter2`)' }, /\(header\)/],
    [{ [`${ROUTER}.web.rule`]: 'Host(`a.example`) && !PathPrefix(`/metrics`)' }, /\(!pathprefix\)/],
    [{ [`${ROUTER}.web.rule`]: 'Host(`a.example`) && Path(`/one`)' }, /\(path\)/],
    [{ [USES]: 'add', [`${DEFINES}.add.replacepath.path`]: '/hunter2' }, /rewrites paths/],
    [{ 'traefik.http.services.web.loadbalancer.server.scheme': 'h2c' }, /HTTP\/2/],
  ] as const;
  for (const [labels, said] of expected) {
    const { routes, unread } = read(labelled({ ...HOST, ...labels }));
    assert.deepEqual(
      routes.map(({ isPartial }) => isPartial),
      [true],
    );
    assert.match(unread[0]?.text ?? '', said);
    assert.doesNotMatch(JSON.stringify(unread), /hunter2/);
  }
});

test('a prefix matches as text unless it ends in a slash, and prefixes are stripped and added in order', () => {
  const defined = {
    [`${DEFINES}.cut.stripprefix.prefixes`]: '/v',
    [`${DEFINES}.put.addprefix.prefix`]: '/in/2',
    [`${DEFINES}.both.chain.middlewares`]: 'cut',
  };
  const rule = { [`${ROUTER}.web.rule`]: 'Host(`a.example`) && PathPrefix(`/v`)' };
  const through = (names: string) => routesOf(labelled({ ...defined, ...rule, [USES]: names })).join();
  assert.equal(through('both,put'), 'a.example/v* > web:3000 strips adds /in/2');
  assert.equal(through('put'), 'a.example/v* > web:3000 adds /in/2');
  assert.equal(through('put,cut'), '?a.example/v* > web:3000');
  const environment = { VIRTUAL_HOST: 'a.example', VIRTUAL_PATH: '/v', VIRTUAL_DEST: '/in/' };
  assert.deepEqual(routesOf({ web: { environment } }), ['a.example/v* > web:null strips adds /in']);
  const caddy = { caddy: 'a.example', 'caddy.reverse_proxy': '{{upstreams}}', 'caddy.basic_auth': '/staff*' };
  assert.deepEqual(routesOf({ web: { labels: caddy } }), [
    'a.example > web:80',
    'a.example/staff* > web:80 basic_auth',
  ]);
});

test('an open path below a protected router with a higher priority is no website', () => {
  const labels = { ...HOST, [USES]: 'sso@file', [`${ROUTER}.open.rule`]: 'Host(`a.example`) && PathPrefix(`/pub/`)' };
  assert.deepEqual(routesOf(labelled(labels)), ['a.example > web:3000 sso@file', 'a.example/pub > web:3000']);
  assert.deepEqual(routesOf(labelled({ ...labels, [`${ROUTER}.web.priority`]: '100' })), [
    'a.example > web:3000 sso@file',
  ]);
});

test('each setting that changes what visitors get has a name for its consent, and the usual ones have none', () => {
  const namesOf = (labels: Record<string, string>) =>
    read(labelled({ ...HOST, ...labels }))
      .unread.map(({ name }) => name)
      .join();
  const using = (options: Record<string, string>) =>
    namesOf({
      [USES]: 'm',
      ...Object.fromEntries(Object.entries(options).map(([key, to]) => [`${DEFINES}.m.${key}`, to])),
    });
  const redirect = (regex: string, to: string) =>
    using({ 'redirectregex.regex': regex, 'redirectregex.replacement': to });
  const lost = [
    using({ 'ratelimit.average': '5' }),
    using({ 'headers.framedeny': 'true' }),
    redirect('^https://(.*)/.well-known/caldav', 'https://$${1}/dav'),
  ];
  assert.deepEqual(new Set(lost), new Set(['traefik:middleware:m']));
  assert.equal(namesOf({ [USES]: 'https-headers@file' }), 'traefik:middleware:https-headers@file');
  assert.equal(namesOf({ [`${ROUTER}.web.entrypoints`]: 'office' }), 'traefik:router:web:entrypoints');
  assert.equal(namesOf({ [`${ROUTER}.web.tls.options`]: 'strict@file' }), 'traefik:router:web:tls.options');
  const usual = [
    using({ 'headers.customrequestheaders.X-Forwarded-Proto': 'https' }),
    redirect('^https?://www\\.(.+)', 'https://$${1}'),
    redirect('^http://(.*)', 'https://$${1}'),
    namesOf({ [USES]: 'gzip,redirect-to-https@file', [`${ROUTER}.web.entrypoints`]: 'websecure' }),
  ];
  assert.deepEqual(usual, ['', '', '', '']);
});

test('nginx-proxy’s variables', () => {
  const environment = { VIRTUAL_HOST: 'a.example,*.b.example', VIRTUAL_PATH: '/app/', VIRTUAL_DEST: '/' };
  assert.deepEqual(routesOf({ web: { environment, expose: ['1', '2'] } }), [
    'a.example/app > web:80 strips',
    '?*/app > web:80',
  ]);
  const internal = { VIRTUAL_HOST: 'a.example', VIRTUAL_PORT: '81', NETWORK_ACCESS: 'internal' };
  assert.match(routesOf({ web: { environment: internal } }).join(), /^a.example > web:81 NETWORK_ACCESS=127\./);
  const several = {
    ...internal,
    NETWORK_ACCESS: '',
    VIRTUAL_HOST_MULTIPORTS: 'b.example:\nc.example:\n  /x: {port: 9}',
  };
  assert.deepEqual(routesOf({ web: { environment: several, expose: ['7'] } }), [
    'b.example > web:7',
    'c.example/x* > web:9',
  ]);
});

test('caddy-docker-proxy’s labels', () => {
  const web = {
    caddy_0: 'a.example, https://b.example',
    'caddy_0.reverse_proxy': '{{upstreams 3000}}',
    'caddy_0.basic_auth': '/admin/*',
    'caddy_0.basic_auth.Admin': HASH,
    caddy_1: 'www.a.example',
    'caddy_1.redir': 'https://a.example{uri}',
  };
  const api = {
    caddy: 'a.example',
    'caddy.handle_path': '/api/*',
    'caddy.handle_path.0_reverse_proxy': '{{upstreams}}',
    'caddy.@out.not': 'remote_ip 10.0.0.0/8',
    'caddy.respond': '@out 403',
  };
  assert.deepEqual(routesOf({ web: { labels: web }, api: { labels: api } }), [
    'a.example > web:3000',
    'a.example/admin > web:3000 basic_auth',
    'b.example > web:3000',
    'b.example/admin > web:3000 basic_auth',
    'a.example/api > api:80 strips remote_ip=10.0.0.0/8',
    'www.a.example > a.example',
  ]);
  assert.deepEqual(routesOf({ web: { labels: { 'caddy.import': 'authelia x' } } }), ['?* > web:null import-authelia']);
});

test('a login of one container guards all that caddy-docker-proxy merges into its site', () => {
  const web = { caddy: 'a.example', 'caddy.reverse_proxy': '{{upstreams}}', 'caddy.basic_auth.me': HASH };
  const api = { caddy: 'a.example', 'caddy.reverse_proxy': '/api/* {{upstreams}}' };
  assert.deepEqual(routesOf({ web: { labels: web }, api: { labels: api } }), [
    'a.example > web:80 basic_auth',
    'a.example/api > api:80 basic_auth',
  ]);
});

const CADDY = {
  caddy: {
    image: 'caddy:2',
    environment: { DOMAIN: 'a.example' },
    volumes: [{ type: 'bind', source: `${TREE_PATH}/Caddyfile`, target: '/etc/caddy/Caddyfile' }],
  },
  app: { depends_on: { caddy: { condition: 'service_started' } } },
};

test('a Caddy of the project only routes if Idunn has read all of its Caddyfile', () => {
  const traitsOf = (text: string) => read(CADDY, text).proxies.map((one) => [one.onlyRoutes, one.redirectsToHttps]);
  const usual = '{\n email a@a.example\n}\n{$DOMAIN} { # the site\n encode gzip\n reverse_proxy app:3000\n}';
  assert.deepEqual(routesOf(CADDY, usual), ['a.example > app:3000']);
  assert.deepEqual(traitsOf(usual), [[true, true]]);
  assert.deepEqual(traitsOf('http://a.example\nreverse_proxy app:80'), [[true, false]]);
  assert.deepEqual(traitsOf('a.example {\n reverse_proxy /api/* app:80\n file_server\n}'), [[false, true]]);
  assert.deepEqual(traitsOf('a.example {\n basicauth {\n a b\n }\n reverse_proxy app:80\n}'), [[false, true]]);
  assert.deepEqual(traitsOf(':80 {\n file_server\n}'), []);
  assert.deepEqual(traitsOf('a.example {\n reverse_proxy app:80\n'), []);
  assert.deepEqual(traitsOf('(a) {\n import a\n import a\n}\na.example {\n reverse_proxy app:80\n import a\n}'), [
    [false, true],
  ]);
});

test('a proxy applies the routes that are written for it, until it is left out', () => {
  const services = { proxy: { image: 'docker.io/library/traefik:v3' }, web: { image: 'traefik/whoami', labels: HOST } };
  const declared = read(services);
  assert.deepEqual([declared.routes[0]?.proxy, declared.proxies[0]?.onlyRoutes], ['proxy', true]);
  assert.deepEqual(withoutProxies(declared, ['proxy']), read({ web: services.web }));
  assert.equal(
    read({ ...services, proxy: { image: 'traefik', command: ['--providers.file.directory=/x'] } }).proxies[0]
      ?.onlyRoutes,
    false,
  );
  assert.deepEqual(withoutServices({ services: CADDY, volumes: { certificates: {} } }, ['caddy']), {
    services: { app: { depends_on: {} } },
    volumes: {},
  });
});
