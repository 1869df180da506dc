import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ServiceWishes } from '@idunn/client';
import type { Facts } from '@idunn/init';
import { type Examined, examine } from './examine.ts';

const FILES = {
  Dockerfile: 'FROM python\nWORKDIR /srv\nCOPY . .\nEXPOSE 8000\nCMD ["gunicorn", "-b", ":8000", "app:app"]',
  'requirements.txt': 'flask\ngunicorn',
  'app.py': "app = Flask(__name__)\napp.secret_key = os.environ.get('SECRET_KEY', 'public')",
};
const facts: Facts = {
  repository: 'https://example.org/shop.git',
  prefix: '',
  commit: 'a'.repeat(40),
  ref: 'refs/heads/main',
  remote: null,
  tracked: Object.keys(FILES),
  untracked: [],
  texts: Object.entries(FILES).map(([path, text]) => ({ path, text })),
  programs: {},
  network: [],
  controlGroups: true,
  engine: { socket: '/run/engine.sock', answers: true },
};

function examined(committed: string | null, variables: ServiceWishes['variables'] = []): Examined {
  const place = { fleet: '/f', data: '/f', port: 8080, access: [], user: { name: 'ada', uid: 1000 } };
  const answer = examine({ ...place, facts, committed, wishes: { target: 'shop', variables } as ServiceWishes });
  assert.ok(answer.ok, JSON.stringify(answer));
  return answer.value;
}

test('the page runs no trial, so it asks for an image’s secret key', () => {
  const { text } = examined(null).recipe;
  assert.match(text, /required_environment = .*"SECRET_KEY"/);
  for (const committed of [null, text, text.replace('"SECRET_KEY"', '')]) {
    assert.deepEqual(
      examined(committed).asked?.map(({ name }) => name),
      ['SECRET_KEY'],
    );
    const { asked, binding, doubts } = examined(committed, [{ name: 'SECRET_KEY', value: 'own', secret: true }]);
    assert.deepEqual(asked, []);
    assert.match(binding, /SECRET_KEY = \{ secret = "SECRET_KEY", always = true/);
    assert.doesNotMatch(JSON.stringify(doubts), /SECRET_KEY/);
  }
});
