import { join } from 'node:path';
import { dataDirectory, projectDirectory } from '../names.ts';
import type { CopyProjectData } from '../ports.ts';
import { ProjectDataCopy } from './project-copy.ts';

/**
 * Copies a project's live data. Each purpose has one index of copied files. The index identifies its copy by inodes, so
 * it does no harm when the destination changes.
 */
export const copyProjectData: CopyProjectData = (
  context,
  { target, state, destination, purpose, progress },
  signal,
) => {
  const index = join(projectDirectory(context, target), `${purpose}-copy.index`);
  return new ProjectDataCopy(
    context,
    { target, from: dataDirectory(state), to: destination, index, progress },
    signal,
  ).complete();
};
