import { isTracked } from '../facts.ts';
import { needed } from '../stacks/python/requirements.ts';
import { served } from '../stacks/python/starts.ts';
import { keepsDatabase } from './alembic.ts';
import type { Framework } from './framework.ts';

export const flask: Framework = {
  name: 'Flask',
  language: 'python',
  detect: (facts) => (needed(facts).includes('flask') ? 'the project needs flask' : null),
  settings(facts, wishes) {
    const [start] = served(facts);
    const application = start !== undefined && 'argv' in start ? ['--app', start.argv.at(-1) ?? ''] : [];
    const migrates = needed(facts).includes('flask-migrate') && isTracked(facts, 'migrations/env.py');
    const releaseCommand = { argv: ['flask', ...application, 'db', 'upgrade'], because: 'it uses Flask-Migrate' };
    return migrates && keepsDatabase(facts, wishes) ? { releaseCommand } : {};
  },
};
