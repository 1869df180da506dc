import type { LocalHost } from '../host.ts';
import type { ClusterHost, ClusterHostOptions } from './port.ts';

/** Loads the drivers of a cluster. It does not wait for the API server: the host is silent until that answers. */
export const openClusterHost = async (options: ClusterHostOptions, local: LocalHost): Promise<ClusterHost> =>
  (await import('./assemble.ts')).assembleClusterHost(options, local);
