import { needed, pyprojectOf } from '../stacks/python/requirements.ts';
import { served } from '../stacks/python/starts.ts';
import type { Framework } from './framework.ts';

export const fastApi: Framework = {
  name: 'FastAPI',
  language: 'python',
  detect: (facts) => (needed(facts).includes('fastapi') ? 'the project needs fastapi' : null),
  starts(facts) {
    const entrypoint = pyprojectOf(facts).tool?.fastapi?.entrypoint;
    if (entrypoint === undefined) return served(facts);
    const argv = ['uvicorn', '--host', '{host}', '--port', '{port}', entrypoint];
    return [{ argv, because: '[tool.fastapi] of pyproject.toml names the application' }];
  },
  settings: () => ({}),
};
