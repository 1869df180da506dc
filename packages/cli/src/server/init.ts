import { type Answer } from '@idunn/client';
import type { Environment } from '../edge/environment.ts';
import type { InitOptions } from '../init/init.ts';
import { openWorkTree } from '../init/work-tree.ts';
import { runOnServer } from '../remote/run-on-server.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { printLines } from '../render/print.ts';
import { remember } from './remember.ts';

/** `idunn init --host`: reads the repository, has the server propose both files, and writes the recipe here. */
export async function initOnServer(
  environment: Environment,
  destination: SshDestination,
  { repository, print, json, compose = [] }: InitOptions,
): Promise<Answer<number>> {
  const tree = await openWorkTree(environment, repository, compose);
  if (!tree.ok) return tree;
  return runOnServer(environment, destination, {
    workTree: tree.value,
    // Remember the server only once it answers, but before the report, whose suggested commands depend on that.
    async onceReached() {
      if (print === true) return;
      const { lines } = await remember(tree.value.directory, destination);
      if (json !== true) printLines(environment.out, lines);
    },
  });
}
