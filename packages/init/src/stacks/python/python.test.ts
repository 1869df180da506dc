import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { doubtsOf, proposedFor, releaseOf, startOf, stepsOf, variableOf } from '../../testing/proposed.ts';

const MAIN = 'app = FastAPI()\n';
const pyproject = (...names: readonly string[]): string => `[project]\ndependencies = ${JSON.stringify(names)}\n`;
const UV = { 'pyproject.toml': pyproject('fastapi[standard]>=0.115'), 'uv.lock': '', 'app/main.py': MAIN };

test('uv fills a cached virtual environment, which the admitted interpreter uses', () => {
  const proposal = proposedFor(UV);
  assert.match(stepsOf(proposal), /^uv sync --frozen --no-dev.*\npython3 -c .*\n.*usercustomize/);
  assert.deepEqual(proposal.steps[0]?.cache?.outputs, ['.venv']);
  assert.match(startOf(proposal), /^\.venv\/bin\/uvicorn .* app\.main:app$/);
  assert.equal(variableOf(proposal, 'PYTHONUSERBASE'), '{artifact:app}/.venv');
  assert.equal(doubtsOf(proposal), '');
});

test('a command is followed through uv run and .venv/bin, and a shell gets scripts that it can start', () => {
  for (const first of ['uv run --frozen uvicorn', '.venv/bin/uvicorn'])
    assert.equal(
      startOf(proposedFor(UV, { start: [...first.split(' '), 'a:b'] })),
      '.venv/bin/uvicorn a:b --host {endpoint-host} --port {endpoint-port}',
    );
  const shell = proposedFor({ ...UV, 'start.sh': 'exec uvicorn app.main:app' }, { start: ['sh', 'start.sh'] });
  assert.equal(shell.steps.at(-1)?.id, 'relocate');
});

test('Poetry is read in its own table, with packages under src/, and a missing server is added', () => {
  const proposal = proposedFor({
    'pyproject.toml': '[tool.poetry.dependencies]\npython = "^3.11"\nFastAPI = { version = "*" }\n',
    'poetry.lock': '',
    'src/shop/main.py': MAIN,
  });
  assert.match(stepsOf(proposal), /^sh -c poetry env use python3 && poetry install .*\npoetry run .* uvicorn==/);
  assert.match(startOf(proposal), / shop\.main:app$/);
  assert.equal(variableOf(proposal, 'PYTHONPATH'), '{artifact:app}/src');
});

test('a lockfile beats requirements.txt, but pip builds where the image does, and where nothing is locked', () => {
  const both = { ...UV, 'requirements.txt': 'fastapi==1 --hash=sha256:0\nuvicorn==1 --hash=sha256:0\n' };
  const Dockerfile = 'FROM python:3\nRUN pip install -r requirements.txt';
  assert.match(stepsOf(proposedFor({ ...both, Dockerfile })), /^python3 -m pip/);
  assert.match(stepsOf(proposedFor(both)), /^uv sync/);
  const loose = proposedFor({ 'pyproject.toml': pyproject('fastapi'), 'main.py': MAIN });
  assert.match(stepsOf(loose), /--target packages fastapi uvicorn==/);
  assert.match(doubtsOf(loose), /no lockfile/);
});

test('Alembic and Flask-Migrate are release commands on SQLite, but not on a server', () => {
  const alembic = (requirements: string) =>
    proposedFor({ 'requirements.txt': requirements, 'alembic.ini': '', 'main.py': `${MAIN}URL = "sqlite:///a.db"` });
  assert.equal(releaseOf(alembic('fastapi\nalembic')), 'packages/bin/alembic upgrade head');
  assert.equal(alembic('fastapi\nalembic').guesses.find(({ what }) => what.includes('upgrade'))?.kind, 'suspected');
  assert.equal(releaseOf(alembic('fastapi\nalembic\nasyncpg')), undefined);
  const flask = proposedFor({
    'requirements.txt': 'flask\nflask-migrate',
    'migrations/env.py': '',
    'shop/__init__.py': 'def create_app():\n    app = Flask(__name__)\n    URL = "sqlite:///a.db"\n',
  });
  assert.equal(releaseOf(flask), 'packages/bin/flask --app shop:create_app() db upgrade');
});

test('the app sees its own .pth files, and none of the machine’s packages', () => {
  const { steps } = proposedFor({ 'requirements.txt': 'fastapi', 'main.py': MAIN });
  const check = 'import site, sys; print(sys.path[-1][-6:], set(sys.path) & set(site.getsitepackages()))';
  const script = `d=$(mktemp -d); trap 'rm -r "$d"' EXIT; cd "$d"; python3 -c "$1"; mkdir packages/extra
    echo extra > packages/a.pth; PYTHONPATH=packages python3 -c "$2"`;
  const isolate = steps.find(({ id }) => id === 'isolate')?.argv[2] ?? '';
  assert.equal(String(execFileSync('sh', ['-ec', script, 'sh', isolate, check])), '/extra set()\n');
});
