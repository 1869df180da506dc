import { evidence, type Facts, sources } from '../facts.ts';
import { needed, pyprojectOf } from '../stacks/python/requirements.ts';
import { served } from '../stacks/python/starts.ts';
import type { Framework, FrameworkSettings } from './framework.ts';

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
  settings: (facts) => ({ ...healthOf(facts), ...secretKeyOf(facts) }),
};

/** A router's route may have a prefix, so only the application's own routes count. */
function healthOf(facts: Facts): Pick<FrameworkSettings, 'health'> {
  const own = evidence(sources(facts), /^@app\.get\(\s*["'](\/(?:api\/)?(?:healthz?|livez|readyz|ping)\/?)["']/m);
  if (own !== null) return { health: { path: own.match[1] ?? '/', because: `${own.where} names it` } };
  if (evidence(sources(facts), /\bopenapi_url\b/) !== null) return {};
  return { health: { path: '/openapi.json', because: 'FastAPI serves its schema there' } };
}

/** The key with which FastAPI and Flask tutorials sign sessions and tokens. */
export function secretKeyOf(facts: Facts): Pick<FrameworkSettings, 'generatedSecrets'> {
  const read = evidence(
    sources(facts),
    /(?:environ(?:\.get)?|getenv)[([]\s*["']SECRET_KEY["']|^ +secret_key: str\s*$/im,
  );
  return read === null ? {} : { generatedSecrets: ['SECRET_KEY'] };
}
