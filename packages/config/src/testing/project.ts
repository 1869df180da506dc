import type { StateContract } from '../model/plan.ts';
import type { ProjectOutline } from '../model/project-outline.ts';

/** What Compose might read in a project of one built container. */
export const OUTLINE: ProjectOutline = {
  contract: {
    driver: 'compose',
    files: ['compose.yaml'],
    profiles: [],
    untracked: {},
    grants: ['host-path:/srv/media:ro', 'root'],
    website: { service: 'web', port: 80 },
    services: [{ name: 'web', image: null, isOneOff: false }],
    ports: [],
    changes: [],
  },
  state: { volumes: ['volumes/db'], unprotected: [] },
  covers: {},
  graceMs: 90_000,
  warnings: [],
};

/** The state with the trait `keepsUnchanged`. */
export const keepingUnchanged = (state: StateContract): StateContract => ({
  ...state,
  project: { volumes: [], unprotected: [] },
});
