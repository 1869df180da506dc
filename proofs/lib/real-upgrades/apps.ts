import type { App } from './app.ts';
import { bugsink } from './apps/bugsink.ts';
import { gitea } from './apps/gitea.ts';
import { ihatemoney } from './apps/ihatemoney.ts';
import { nodeRed } from './apps/node-red.ts';
import { rdmo } from './apps/rdmo.ts';
import { verdaccio } from './apps/verdaccio.ts';
import { wagtail } from './apps/wagtail.ts';

export const APPS: readonly App[] = [nodeRed, gitea, bugsink, ihatemoney, rdmo, verdaccio, wagtail];
