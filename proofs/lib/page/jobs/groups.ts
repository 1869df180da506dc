import type { PageJobs } from './jobs.ts';

/** Each module exports `jobs`. */
export const JOBS: Readonly<Record<string, () => Promise<{ readonly jobs: PageJobs }>>> = {
  app: () => import('./app.ts'),
  domains: () => import('./domains.ts'),
  wildcard: () => import('./wildcard.ts'),
  timeline: () => import('./timeline.ts'),
  terminal: () => import('./terminal.ts'),
  home: () => import('./home.ts'),
  people: () => import('./people.ts'),
  settings: () => import('./settings.ts'),
  configure: () => import('./configure.ts'),
  data: () => import('./data.ts'),
  first: () => import('./first.ts'),
  new: () => import('./new.ts'),
};

/** The groups of the quick proof, which CI always runs. Each other group has a test, `tests/e2e/page-GROUP.test.ts`. */
export const QUICK_GROUPS: readonly string[] = ['timeline', 'people', 'configure', 'data', 'new'];
