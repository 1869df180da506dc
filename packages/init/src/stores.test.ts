import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composed, declared, IMAGE, NODE, proposed, STACK } from './testing/declared.ts';
import { doubtsOf, storesOf } from './testing/proposed.ts';

test('a mounted data directory is kept, although Git has a first database in it', async () => {
  const files = composed('volumes: ["./db:/srv/db", "./themes:/srv/themes"]', {
    'db/empty.db': '',
    'themes/a.css': '',
  });
  assert.deepEqual(storesOf(await proposed(files)), ['files db at /srv/db']);
});

test('a volume that no variable leads to gets a store, and a doubt', async () => {
  const files = { ...NODE, 'config/a.json': '', Dockerfile: `${IMAGE}VOLUME /data /config` };
  const proposal = await proposed(files, STACK);
  assert.deepEqual(storesOf(proposal), ['files data at data', 'files config']);
  assert.match(doubtsOf(proposal), /keeps \/config, but nothing tells the program/);
});

test('beside a volume, no store hides the sources that a variable of the image points into', async () => {
  const files = { ...NODE, 'database/1.sql': '', Dockerfile: `${IMAGE}VOLUME /data\nENV DB=/srv/database/a.sqlite` };
  assert.deepEqual(storesOf(await proposed(files)), ['files data at /data']);
});

test('beside a compose file, Heroku’s files give nothing', async () => {
  const files = composed('environment: [A=1]', {
    'app.json': '{"addons":["heroku-postgresql"],"env":{"B":"2","KEY":{"generator":"secret"}}}',
    Procfile: 'web: node server.js\nworker: node server.js --work',
  });
  const { variables, servers, doubts } = await declared(files);
  assert.deepEqual([variables, servers, (await proposed(files)).processes], [['A=1'], [], []]);
  assert.match(doubts, /It was taken, and not app\.json/);
});

test('an image is not asked for what only a script in Python needs, and Phoenix’s key is asked for', async () => {
  const files = { Dockerfile: IMAGE, 'shots/a.py': 'A = os.environ["A"]', 'lib/shop_web/endpoint.ex': '' };
  const { asked } = await proposed({ ...NODE, ...files });
  assert.deepEqual(
    asked?.map(({ name }) => name),
    ['SECRET_KEY_BASE'],
  );
});

test('a health path is found among Fly’s checks, and after a header', async () => {
  const Dockerfile = `${IMAGE}HEALTHCHECK CMD curl -H "Host: localhost" http://127.0.0.1:3000/up`;
  for (const files of [{ Dockerfile }, { 'fly.toml': '[checks.web]\npath = "/up"' }])
    assert.equal((await declared({ ...NODE, ...files })).health, '/up');
});

test('a call that saves an upload is named', async () => {
  const files = { 'app.py': 'app = Flask(__name__)\nsave(secure_filename(name))', 'requirements.txt': 'flask' };
  assert.match(doubtsOf(await proposed(files)), /it accepts uploads \(app\.py:2\)/);
});

test('no store is mounted over the output of a build', async () => {
  const files = { 'requirements.txt': 'flask\ngunicorn', 'app.py': 'app = Flask(__name__)' };
  for (const name of ['packages', '.venv', '.tools', 'out']) {
    const Dockerfile = `FROM python\nWORKDIR /app\nCOPY . .\nVOLUME /data/${name}\nCMD ["gunicorn", "app:app"]`;
    assert.doesNotMatch(storesOf(await proposed({ ...files, Dockerfile }, STACK)).join(), / at /, name);
  }
});
