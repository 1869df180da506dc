// Where a new project's first commit comes from: a clone, or a plain folder.
import { type Answer, answered, declined } from '@idunn/client';
import { SNAPSHOT_ROOT } from '@idunn/kernel/text';
import { push } from '../deploy/push.ts';
import { openClone } from '../edge/clone.ts';
import type { ProjectClone } from '../edge/project-clone.ts';
import { someFiles } from '../render/format.ts';
import type { Interview } from './values.ts';

interface FirstSource {
  /** The binding's `minimum_revision`. */
  readonly minimum: string;
  /** Pushes the commit to the project, whose binding is still a draft, and returns the commit. */
  send(): Promise<Answer<string>>;
}

export async function openSource(
  { context, target, clone, dialogue }: Interview & { readonly clone: ProjectClone },
  ref = 'HEAD',
): Promise<Answer<FirstSource>> {
  if (clone.isFolder) {
    const { sendFolder } = await import('./folder/send.ts');
    return answered({ minimum: SNAPSHOT_ROOT, send: () => sendFolder(context, target, clone, { dialogue }) });
  }
  const opened = await openClone(clone.top, ref);
  if (!opened.ok) return opened;
  const { commit, changed } = opened.value;
  if (changed.length > 0) {
    const reason = `Idunn deploys commits, and these changes are not committed: ${someFiles(changed)}`;
    return declined('push-dirty', reason, 'Commit the changes, or put them aside with git stash.');
  }
  const request = { from: clone.top, ref: commit, mayHaveChanges: true };
  return answered({ minimum: commit, send: () => push({ ...context, json: true }, target, request) });
}
