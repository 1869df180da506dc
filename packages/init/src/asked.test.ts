import assert from 'node:assert/strict';
import { test } from 'node:test';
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
