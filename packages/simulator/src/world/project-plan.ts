import { type Plan, type ProjectContract, snapshotStep } from '@idunn/config';

/** A Compose project. The target's process stands for the website's container. */
export interface SimulatedProject {
  /** What the trial finds of the old version on the migrated copy. By default it survives. */
  readonly trial?: 'breaks-old' | 'untried' | 'upgrades' | 'reindexes';
  readonly bypassesRoute?: true;
  /** Once the project has run, the disk has no room for a snapshot. */
  readonly outgrowsDisk?: true;
  /** Plain Compose runs the project, and the first deployment takes it over. */
  readonly takeOver?: 'works' | 'copy-fails';
  /** The website has no volume, so two of its containers may run at once. */
  readonly isShareable?: true;
  /** The plan lists the database's container, so the engine knows that a job runs in one that stays. */
  readonly listsDatabase?: true;
  /** The number of the website's replicas, by ref. */
  readonly replicas?: Readonly<Record<string, number>>;
}

const DATABASE_ONLY = {
  driver: 'compose',
  services: [{ name: 'database', image: null, isOneOff: false }],
  ports: [],
} as unknown as ProjectContract;

export function withProject(plan: Plan, project: SimulatedProject | undefined, ref: string): Plan {
  const { state } = plan;
  if (project === undefined || state === null) return plan;
  const bypasses = project.bypassesRoute && { bypassesRoute: project.bypassesRoute };
  const replicas = project.replicas?.[ref];
  return {
    ...plan,
    ...(replicas !== undefined && { replicas }),
    ...(project.listsDatabase && { launch: { ...plan.launch, manager: DATABASE_ONLY } }),
    state: { ...state, project: { volumes: [], unprotected: [], ...bypasses } },
    transition: { kind: 'none', ...snapshotStep(state.schema, 500), permitsIrreversible: false },
  };
}
