// The calls by which `idunn up` writes the binding of a Compose project. Only the operator may make them (I11).
import { z } from 'zod';
import { reasonShape } from './command.ts';
import { untrackedFile } from './plan/project.ts';
import { proposedWebsite } from './project-declarations.ts';

const word = z.string().min(1).max(1_024);
const words = z.array(word).max(256);

/** Which files of a commit make up the project. If both fields are omitted, Compose's default files are used. */
const files = { files: words.optional(), dockerfile: word.optional() };

/** Only this commit and its descendants are ever deployed. */
const commit = z.string().regex(/^(?:[0-9a-f]{40}|[0-9a-f]{64})$/);

export const draftProjectRequest = z.strictObject({
  ...files,
  /** The machine that runs the project. By default, the daemon's own. */
  machine: word.optional(),
  profiles: words.optional(),
  commit,
});
export type DraftProjectRequest = z.infer<typeof draftProjectRequest>;

/** Changes a project's binding. An omitted field keeps its value. */
export const changeProjectRequest = z.strictObject({
  ...reasonShape,
  ...files,
  commit: commit.optional(),
  profiles: words.optional(),
  /** `SERVICE:PORT`, or the service alone. */
  website: word.optional(),
  health: word.optional(),
  /** All websites of a project that has none yet. The first is `website`, at the address of `route`. */
  websites: z.array(proposedWebsite).max(32).optional(),
  /** Consents to the terms of Let's Encrypt, if `websites` have domains and the fleet has no certificate authority. */
  agreeToTerms: z.boolean().optional(),
  /** Services of the compose files that are not to run, such as a proxy that the router replaces. */
  leaveOut: words.optional(),
  /** The time of day at which image tags are checked for updates, as in the binding. `null` turns the updates off. */
  followTags: word.nullable().optional(),
  /** An existing Compose project, run without Idunn, to take over. `null` means none. */
  takeOver: word.nullable().optional(),
  /** Grants to add to the binding. */
  grants: words.optional(),
  /** Untracked files to add to the binding, by their path in the repository. */
  untracked: z.record(word, untrackedFile).optional(),
  /** The paths of untracked files to remove from the binding. */
  removedFiles: words.optional(),
  /** Lets a commit have pointers of Git LFS, which then stay pointers. */
  keepsLfsPointers: z.literal(true).optional(),
  route: z
    .strictObject({
      host: word.optional(),
      port: z.int().min(1).max(65_535).optional(),
      /** If that port is taken, or none is named, the daemon chooses a free one. */
      mayMove: z.boolean().optional(),
      /** The project's own ports, which the daemon must not choose. */
      avoid: z.array(z.int()).max(1_024).optional(),
      protocol: z.enum(['http', 'tcp']).optional(),
    })
    .optional(),
  /** The operator has answered every question, so the binding is a draft no longer. */
  completes: z.boolean().optional(),
});
export type ChangeProjectRequest = z.infer<typeof changeProjectRequest>;

export const projectSettings = z.object({
  schema: z.literal('idunn.project-settings/v1'),
  target: z.string(),
  /** The binding's path on the daemon's machine. */
  file: z.string(),
  machine: z.exactOptional(z.string()),
  /** The Git server that the project's commits come from. */
  origin: z.exactOptional(z.string()),
  website: z.string().nullable(),
  listen: z.object({ host: z.string(), port: z.int() }).nullable(),
  domains: z.array(z.string()),
  /** All websites, beginning with the first. Set only if there are several, or if one is protected. */
  websites: z.exactOptional(
    z.array(
      z.object({
        name: z.string(),
        to: z.string(),
        url: z.string(),
        hasPassword: z.boolean(),
        hasLogin: z.exactOptional(z.literal(true)),
        allow: z.exactOptional(z.array(z.string())),
      }),
    ),
  ),
});
export type ProjectSettings = z.infer<typeof projectSettings>;

export const surveyProjectRequest = z.strictObject({ ref: word.nullable() });

export const observePortsRequest = z.strictObject({});

/** `to` is `SERVICE:PORT`, and `address` is where the machine listens for it. */
const observedPort = z.object({ to: z.string(), address: z.string() });

/** What the published TCP ports of a running project speak. A port that speaks anything else is in neither list. */
export const observedPorts = z.object({
  schema: z.literal('idunn.observed-ports/v1'),
  target: z.string(),
  /** The ports that answer HTTP/1.1, and neither TLS nor HTTP/2. */
  http: z.array(observedPort),
  /** The ports on which nothing listens yet. */
  closed: z.array(observedPort),
});
export type ObservedPorts = z.infer<typeof observedPorts>;

export const projectInputsRequest = z.strictObject({ salt: z.string().min(16).max(128) });

/** A keyed hash of a value, made with the request's salt. `null` if the daemon does not store the value itself. */
const fingerprint = z.string().nullable();

/** What a project gets besides its commit. It holds no value, so that a command can compare a folder with it. */
export const projectInputs = z.object({
  schema: z.literal('idunn.project-inputs/v1'),
  /** The compose files that the binding names. Empty if Compose's default files are used. */
  files: z.array(z.string()),
  dockerfile: z.exactOptional(z.string()),
  profiles: z.array(z.string()),
  variables: z.record(z.string(), fingerprint),
  untracked: z.record(
    z.string(),
    z.union([z.object({ secret: z.string(), fingerprint }), z.object({ variables: z.array(z.string()) })]),
  ),
  /** The owners and modes of mounted paths, each as `directory 1000:1000 755`. */
  modes: z.record(z.string(), z.string()),
  takesOver: z.boolean(),
  keepsLfsPointers: z.boolean(),
  /** A staging is meant to differ from the folder, whose values are production's. */
  isStaging: z.exactOptional(z.literal(true)),
  /** The binding's lasting consents. */
  accept: z.exactOptional(z.array(z.string())),
});
export type ProjectInputs = z.infer<typeof projectInputs>;

export const discardProjectRequest = z.strictObject(reasonShape);
