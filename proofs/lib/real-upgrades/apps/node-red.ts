// Node-RED: a single-page app with a bearer token, whose data is a few JSON files. Its flows serve public pages.
import assert from 'node:assert/strict';
import { type App, USER, upTo } from '../app.ts';
import { answers } from '../compose.ts';
import { dayOf, imageOf, node } from '../images.ts';

const DAYS = {
  '2.2.3': '2022-12-01',
  '3.0.2': '2022-08-06',
  '3.1.15': '2024-12-18',
  '4.0.9': '2025-02-16',
  '4.1.0': '2025-07-31',
  '4.1.15': '2026-09-11',
  '5.0.7': '2026-09-11',
};
const ROOMS = ['kitchen', 'cellar', 'garden', 'garage', 'attic', 'office'];
const API_V2 = { 'node-red-api-version': 'v2' };

const SETTINGS = `module.exports = {
  flowFile: 'flows.json',
  credentialSecret: 'a-secret-for-credentials',
  adminAuth: {
    type: 'credentials',
    users: [
      {
        username: '${USER.name}',
        password: require('/app/node_modules/bcryptjs').hashSync('${USER.password}', 8),
        permissions: '*',
      },
    ],
  },
  contextStorage: { default: { module: 'localfilesystem' } },
  editorTheme: { tours: false },
  telemetry: { enabled: false },
};
`;

/** A tab that answers `/rooms/ROOM` with a page, and has some more nodes. */
const flowOf = (room: string): object[] => [
  { id: room, type: 'tab', label: `The ${room}` },
  ...[
    { id: `${room}-in`, type: 'http in', url: `/rooms/${room}`, method: 'get', wires: [[`${room}-page`]] },
    { id: `${room}-page`, type: 'template', template: `<h1>21 degrees in the ${room}</h1>`, wires: [[`${room}-out`]] },
    { id: `${room}-out`, type: 'http response', wires: [] },
    ...upTo(8).map((n) => ({ id: `${room}-${n}`, type: 'function', func: 'return msg;', outputs: 1, wires: [[]] })),
  ].map((one, index) => ({ ...one, z: room, x: 200, y: 40 + 50 * index })),
];

export const nodeRed: App = {
  name: 'node-red',
  versions: Object.keys(DAYS),
  port: 1880,
  image: (version) =>
    imageOf(node(`node-red@${version}`, dayOf(DAYS, version)), {
      Cmd: ['node-red', '--userDir', '/data', '--settings', '/config/settings.js'],
      ExposedPorts: { '1880/tcp': {} },
    }),
  files: (image) => ({
    'settings.js': SETTINGS,
    'compose.yaml': `volumes:
  data:
services:
  web:
    image: ${image}
    restart: unless-stopped
    environment:
      TZ: Europe/Oslo
    ports:
      - "1880:1880"
    volumes:
      - data:/data
      - ./settings.js:/config/settings.js:ro
    ${answers(1880, '/')}
`,
  }),
  async seed(site) {
    const user = site.visitor();
    await this.logIn(user);
    await user.json('/flows', { data: { flows: ROOMS.flatMap(flowOf) }, headers: API_V2 });
    for (const room of ROOMS) await user.json(`/library/local/flows/${room}.json`, { data: flowOf(room) });
  },
  async logIn(user) {
    await user.open('/');
    await user.json('/auth/login');
    const data = { client_id: 'node-red-editor', grant_type: 'password', scope: '', username: USER.name };
    const answer = await user.json<{ access_token: string }>('/auth/token', {
      data: { ...data, password: USER.password },
    });
    user.useToken(answer.access_token);
  },
  async browse(user) {
    await user.open('/');
    const paths = 'theme settings settings/user plugins nodes icons locales/editor?lng=en-US nodes/messages?lng=en-US';
    for (const path of paths.split(' ')) await user.json(`/${path}${path.includes('?') ? '&' : '?'}_=${Date.now()}`);
    await user.json(`/flows?_=${Date.now()}`, { headers: API_V2 });
    for (const path of ['/flow/kitchen', '/context/global', '/library/local/flows/']) await user.json(path);
  },
  async browseAnonymously(visitor) {
    await visitor.open('/', 'red-ui-editor');
    await visitor.fetch('/settings');
    for (const room of ROOMS) await visitor.open(`/rooms/${room}`, `degrees in the ${room}`);
  },
  async checkData(user) {
    const { flows } = await user.json<{ flows: unknown[] }>('/flows', { headers: API_V2 });
    assert.equal(flows.length, ROOMS.flatMap(flowOf).length);
    assert.equal((await user.json<unknown[]>('/library/local/flows/')).length, ROOMS.length);
  },
  browserCheck: `await page.goto('/');
await page.fill('#node-dialog-login-username', '${USER.name}');
await page.fill('#node-dialog-login-password', '${USER.password}');
await page.click('#node-dialog-login-submit');
await page.locator('#red-ui-workspace-tabs').getByText('The kitchen').waitFor();`,
};
