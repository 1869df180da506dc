import type { LaunchContract } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { WorkloadDriverOptions } from '../../runtime/activations/options.ts';
import type { Cluster } from '../connection/cluster.ts';
import type { PodImage } from '../pods/template.ts';
import type { SetNotes } from './notes.ts';

/** What the drivers of one cluster share. */
export interface ClusterContext {
  readonly cluster: Cluster;
  readonly options: WorkloadDriverOptions;
  readonly notes: SetNotes;
  /** Pushes the release's image again if the registry has lost it. */
  readonly imageOf: (release: Digest, launch: LaunchContract) => Promise<Outcome<PodImage>>;
}
