import { agents } from './agents.ts';
import { offsite } from './offsite.ts';
import { names, operation, several, shop } from './operation.ts';
import { postgres } from './postgres.ts';
import { promises } from './promises.ts';
import { region } from './region.ts';
import { server } from './server.ts';
import type { Chapter } from './step.ts';

/** Each by the name of its machine, the longest first. */
export const CHAPTERS: Readonly<Record<string, Chapter>> = {
  web1: region,
  server,
  promises,
  operation,
  shop,
  several,
  names,
  agents,
  postgres,
  lost: offsite,
};
