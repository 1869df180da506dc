import type {
  ListenAddress,
  PackageContract,
  ProjectContract,
  ProjectFiles,
  ProjectOutline,
  SecretGrant,
  SourceFacts,
} from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { ProjectSurvey } from '@idunn/schemas';
import type { StageId } from './source-port.ts';

export type {
  ContainerStatus,
  DeclaredProtection,
  DeclaredProxy,
  DeclaredRoute,
  LargeFolder,
  ProjectDeclarations,
  ProjectGrant,
  ProjectStatus,
  ProjectSurvey,
  UnreadSetting,
} from '@idunn/schemas';

/** What a binding says about its project. */
export interface ProjectOrder extends ProjectFiles {
  readonly target: string;
  /** Set if the tree comes from a package, and not from Git. */
  readonly package?: Pick<PackageContract, 'repository' | 'digest'>;
  /**
   * The website that the binding names. If a binding has a route but names no website, the project must have only one
   * service.
   */
  readonly website: ProjectContract['website'];
  /** The binding's further websites. */
  readonly websites?: NonNullable<ProjectContract['websites']>;
  /** The names of the further websites that have a password, a login or allowed addresses. */
  readonly protectedWebsites?: readonly string[];
  /** Set if the binding has a number of containers. */
  readonly scale?: {
    readonly counts: Readonly<Record<string, number>>;
    /**
     * The binding's `replicas`. It applies to the first website or the only service, unless `counts` names that
     * service.
     */
    readonly main: number;
    /** Several containers may write to one volume. */
    readonly sharedWriters: boolean;
  };
  /** Where the route listens and redirects. Empty without a route. */
  readonly routeAddresses: readonly ListenAddress[];
  readonly grants: readonly string[];
  /** What decides which storage the backups hold. Set only if the project may write outside its data. */
  readonly storage?: {
    readonly root: string;
    readonly backupRoot?: string;
    readonly excluded: readonly string[];
    readonly included: readonly string[];
  };
  /** The name of an existing Compose project, run without Idunn, that this project takes over. */
  readonly takeOver?: string;
  /** Nobody has reviewed the compose file, so it runs without whatever needs a grant. */
  readonly isPreview?: true;
  /** The commit is that of a pull request. */
  readonly mayBeFork?: true;
  /** The resources that the binding limits. Docker must be able to enforce each of these limits. */
  readonly boundLimits?: NonNullable<ProjectContract['unenforcedLimits']>;
  /** A staging runs without the ports that it was not granted, and needs a grant for each outside server. */
  readonly isStaging?: true;
  /** A staging that reaches no outside server, whatever its variables name. */
  readonly noWayOut?: true;
  /** If set, a published port without a grant stays closed instead of causing a refusal. */
  readonly closesOtherPorts?: true;
  /** If set, the project may build nothing. */
  readonly publicImages?: true;
  /** The services in which the binding's jobs run. */
  readonly jobServices?: readonly string[];
  /** The variables that are not secret. */
  readonly environment: Readonly<Record<string, string>>;
  readonly secrets: readonly SecretGrant[];
  /** The secrets that get a random value once there is a plan. */
  readonly generated: readonly string[];
}

/** The paths of a tree that its stage lacks. */
export interface Unstaged {
  readonly files: readonly string[];
  /** The links that lead out of the tree. */
  readonly links: readonly string[];
}

/**
 * Lets Compose read a staged tree. If the order has neither `files` nor `dockerfile`, Compose's default files are read.
 */
export interface ProjectPort {
  /**
   * Refused unless the project has its variables, its files and its grants (I11). If Compose needs to read an
   * unstaged file, the refusal is `compose-invalid`.
   */
  outline(
    order: ProjectOrder,
    stage: StageId,
    signal: AbortSignal,
    unstaged: Unstaged,
  ): Promise<Outcome<ProjectOutline>>;
  /** Reads the project and reports the problems for which `outline` would refuse it. */
  survey(
    order: ProjectOrder,
    stage: StageId,
    signal: AbortSignal,
  ): Promise<Outcome<Omit<ProjectSurvey, 'schema' | 'commit'>>>;
  /** The paths of the state's store where the served release has data, and which `next` would not mount. */
  abandoned(
    served: { readonly root: string; readonly release: Digest; readonly outline: ProjectOutline },
    next: ProjectOutline,
  ): Promise<readonly string[]>;
}

/** Stages a commit on the machine that will run the project, and lets that machine's Compose read it. */
export interface CommitReader {
  outline(order: ProjectOrder, facts: SourceFacts, signal: AbortSignal): ReturnType<ProjectPort['outline']>;
  survey(order: ProjectOrder, facts: SourceFacts, signal: AbortSignal): ReturnType<ProjectPort['survey']>;
  abandoned(target: string, ...request: Parameters<ProjectPort['abandoned']>): Promise<Outcome<readonly string[]>>;
}

/** A probe of one port of a running container. With `url`, the probe requests that URL as the router would. */
export interface PortProbe {
  readonly service: string;
  readonly port: number;
  readonly url?: string;
}

/** `loop` is a redirect to the URL that was asked for. `closed` means that nothing listens. */
export type PortAnswer = 'http' | 'loop' | 'other' | 'closed';
