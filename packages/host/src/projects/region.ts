// What a member of a region does for Compose projects, beyond what it does for every service.
import type { LaunchContract, StateContract } from '@idunn/config';
import type { ArrivingImages, CarriedImages } from '@idunn/drivers/compose';
import type { Digest, Outcome } from '@idunn/kernel';
import type { ProjectData } from './data.ts';
import type { ProjectBuilds } from './images.ts';
import type { Projects } from './projects.ts';

export interface RegionContainers extends Pick<ProjectData, 'readSnapshot' | 'assembleBackup'> {
  /** Keeps a copy of each image of the release, and lists their blobs. */
  describeImages(target: string, release: Digest): Promise<Outcome<CarriedImages>>;
  readBlob(name: string): AsyncIterable<Uint8Array>;
  receiveImages(target: string, release: Digest, arriving: ArrivingImages): Promise<Outcome<unknown>>;
  /** Works in the background. */
  removeUnusedImages(): void;
  /** What another member must have to run the launch. Each need begins with `Docker`. */
  needs(launch: LaunchContract): Promise<Outcome<readonly string[]>>;
  lacks(needs: readonly string[]): Promise<readonly string[]>;
  /** Deletes the copies of the data that snapshots and rehearsals keep. Backups stay. */
  dropCopies(target: string, state: StateContract): Promise<void>;
}

export const regionContainers = (projects: Projects, builds: ProjectBuilds, data: ProjectData): RegionContainers => ({
  describeImages: async (...request) => (await builds.open()).describe(...request),
  async *readBlob(name) {
    yield* (await builds.open()).blob(name);
  },
  receiveImages: async (...request) => (await builds.open()).receive(...request),
  removeUnusedImages: () => builds.tidy(),
  needs: (launch) => projects.load().then(({ driver, context }) => driver.projectNeeds(context, launch)),
  lacks: (needs) => projects.load().then(({ driver, context }) => driver.lackedNeeds(context, needs)),
  readSnapshot: (...request) => data.readSnapshot(...request),
  assembleBackup: (...request) => data.assembleBackup(...request),
  dropCopies: (target, state) => data.dropSnapshot(target, state),
});
