import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proposed, STACK } from './testing/declared.ts';
import { doubtsOf, type Files, proposedFor, variableOf } from './testing/proposed.ts';
import { recipeText } from './write/recipe.ts';

const flask = (source: string): Files => ({
  'requirements.txt': 'flask\ngunicorn',
  'app.py': `app = Flask(__name__)\n${source}`,
});
const askedOf = (files: Files): string[] => (proposedFor(files).asked ?? []).map(({ name }) => name);

test('a key of the app is generated, and one of another service is not', () => {
  const proposal = proposedFor(flask('a = setting_env("JWT_SECRET", "abc")\nb = os.getenv("STRIPE_SECRET_KEY")'));
  const values = ['JWT_SECRET', 'STRIPE_SECRET_KEY'].map((name) => variableOf(proposal, name));
  assert.deepEqual([values, proposal.asked], [['generated', undefined], []]);
});

test('what it cannot load without, and a password from the repository, are asked for and required', () => {
  const files = {
    ...flask('a = os.environ["MAIL_FROM"]\nif b:\n    c = os.environ["OPTIONAL"]\nd = os.getenv("ADMIN_PASSWORD")'),
    '.env': 'ADMIN_PASSWORD=changethis',
  };
  assert.deepEqual(askedOf(files), ['MAIL_FROM', 'ADMIN_PASSWORD']);
  assert.match(recipeText(proposedFor(files), ''), /^required_environment = .*"MAIL_FROM", "ADMIN_PASSWORD"/m);
  assert.deepEqual(askedOf(flask('class Settings(BaseSettings):\n    title: str\n    size: int = 1\n')), ['TITLE']);
});

test('its own address is never left at localhost', () => {
  const files = flask('os.getenv("SITE_URL", "http://localhost:8000")\nos.getenv("SEARCH_URL", "http://localhost")');
  assert.deepEqual(askedOf(files), ['SITE_URL']);
  assert.equal(variableOf(proposedFor(files, { domains: ['a.example'] }), 'SITE_URL'), 'https://a.example');
});

test('debugging is turned off where a variable does it, and is otherwise called unsafe', () => {
  assert.equal(variableOf(proposedFor(flask('os.getenv("DEBUG", "True")')), 'DEBUG'), 'False');
  assert.equal(variableOf(proposedFor({ ...flask('os.getenv("DEBUG")'), '.env': 'DEBUG=1' }), 'DEBUG'), '0');
  const proposal = proposedFor(flask('app.secret_key = "public"\napp.run(debug=True)'), {
    start: ['python3', 'app.py'],
  });
  assert.equal(proposal.doubts.filter(({ isUnsafe }) => isUnsafe).length, 2);
  assert.match(doubtsOf(proposedFor(flask(''), { start: ['flask', 'run'] })), /flask run, which is for development/);
});

test('a name alone gives no value, and what rests on a suspicion is marked', () => {
  const names = ['STATSD_HOST', 'SEARCH_PORT', 'DB', 'MYSQL_DB_FILE'];
  const source = `import sqlite3\n${names.map((name) => `os.getenv("${name}")\n`).join('')}os.getenv("PLACE", "a.db")`;
  const proposal = proposedFor(flask(source));
  for (const name of names) assert.equal(variableOf(proposal, name), undefined);
  assert.equal(variableOf(proposal, 'PLACE'), '{state-path:data}');
  assert.match(recipeText(proposal, ''), /^# Guess: .*\n\[\[state\.store\]\]/m);
});

test('a name of a place, a comment, a class for tests and a shipped login are not asked for or called unsafe', () => {
  const source = `os.getenv("SECRET_DIR", "keys")\nos.getenv("OIDC_TOKEN_URL", "https://a.org/token")
os.getenv("IGDB_ID", "abc")\nos.getenv("IGDB_SECRET", "def")\n# os.getenv("JWT_SECRET")
class TestingConfig(Config):\n    SECRET_KEY = "AAAA"\n`;
  const proposal = proposedFor(flask(source));
  assert.deepEqual([proposal.asked, variableOf(proposal, 'JWT_SECRET')], [[], undefined]);
  assert.doesNotMatch(doubtsOf(proposal), /holds a secret key/);
});

test('an image’s /data is kept, and the variables of its sidecar and its private port are only named', async () => {
  const Dockerfile = 'FROM python\nENV PREFIX=/data/dbs LITESTREAM_BUCKET=mine DB_EXPOSE_PORT=81\nEXPOSE 80\nCMD flask';
  const proposal = await proposed({ ...flask(''), Dockerfile }, STACK);
  const values = ['PREFIX', 'LITESTREAM_BUCKET', 'DB_EXPOSE_PORT'].map((name) => variableOf(proposal, name));
  assert.deepEqual(values, ['{state-path:data}/dbs', undefined, undefined]);
  assert.match(doubtsOf(proposal), /sets LITESTREAM_BUCKET, DB_EXPOSE_PORT/);
});

test('a declared database server gets Idunn’s login, and is never replaced by the default SQLite file', () => {
  const compose = (image: string, variables: string): Files => ({
    'compose.yml': `services: { app: { build: ., environment: [${variables}] }, db: { image: ${image} } }`,
  });
  const sqlite = {
    ...flask('DATABASE_URL = ini["url"] or "sqlite:///a.db"'),
    ...compose('mariadb', 'DATABASE_URL=mysql://a:b@db/a'),
  };
  assert.deepEqual(askedOf(sqlite), ['DATABASE_URL']);
  const postgres = { ...flask('DATABASE_URL'), ...compose('postgres', 'DB_HOST=db, DB_PASSWORD=abc') };
  assert.deepEqual([askedOf(postgres), variableOf(proposedFor(postgres), 'DB_HOST')], [[], '{state-host:db}']);
});

test('a database server on the developer’s machine in Spring’s settings is asked for', () => {
  const files = {
    'pom.xml': `<dependency><artifactId>spring-boot-starter-web</artifactId></dependency>
<plugin><artifactId>spring-boot-maven-plugin</artifactId></plugin>`,
    'src/main/resources/application.properties': 'spring.datasource.url=jdbc:mysql://localhost:3306/a',
  };
  assert.match(askedOf(files).join(), /^SPRING_DATASOURCE_URL,\w+_USERNAME,\w+_PASSWORD$/);
});

test('a literal key in a class of settings is replaced if a prefix reaches it, and is unsafe otherwise', () => {
  const of = (more: string) =>
    proposedFor({
      ...flask(`app.config.from_object("settings.Default")\n${more}`),
      'settings.py': 'class Default:\n    SECRET_KEY = "secret key"\n    WTF_CSRF_SECRET_KEY = "hard"\n',
    });
  assert.match(doubtsOf(of('')), /settings\.py:2 holds a secret key/);
  assert.equal(variableOf(of('app.config.from_prefixed_env()'), 'FLASK_SECRET_KEY'), 'generated');
  const own = of('config_from_env(app, prefix="BB_")');
  assert.deepEqual([variableOf(own, 'BB_WTF_CSRF_SECRET_KEY'), doubtsOf(own)], ['generated', '']);
});

test('an address that only an example shows is not asked for if the code does without', () => {
  const of = (read: string) => askedOf({ ...flask(read), '.env.example': 'BASE_URL=http://localhost:3000' });
  assert.deepEqual([of('os.getenv("BASE_URL", "")'), of('os.getenv("BASE_URL")')], [[], ['BASE_URL']]);
});

test('a setting for uploads is said to have no store', () => {
  assert.match(doubtsOf(proposedFor(flask('AVATAR_UPLOAD_PATH = join(top, "a")'))), /accepts uploads \(app\.py:2\)/);
});
