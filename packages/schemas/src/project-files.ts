// The calls about a Compose project that has no repository. Idunn keeps each version of its files as a commit.
import { z } from 'zod';
import { reasonShape } from './command.ts';
import { repositoryWishes } from './new-service.ts';
import { proposedWebsite } from './project-declarations.ts';
import { projectSurvey } from './project-survey.ts';
import { literalVariable } from './variables.ts';

const text = z.string().min(1).max(262_144);

/** `mode` and `id` are Git's. */
const storedFile = z.object({ path: z.string(), mode: z.enum(['100644', '100755', '120000']), id: z.string() });
export type StoredFile = z.infer<typeof storedFile>;

/** The newest stored version of the project's files, which need not be the live version. */
export const storedProject = z.object({
  schema: z.literal('idunn.stored-project/v1'),
  target: z.string(),
  commit: z.string(),
  isFromPage: z.boolean(),
  files: z.array(storedFile),
  /** The compose files, or else the Dockerfile. */
  texts: z.array(z.object({ path: z.string(), text: z.string() })),
  /** The compose files that the binding names. If it names none, Idunn uses Compose's default files. */
  namedFiles: z.array(z.string()),
  /** The project's grants that give access to the machine. If there are any, the dashboard cannot edit the files. */
  machineGrants: z.array(z.string()),
});
export type StoredProject = z.infer<typeof storedProject>;

export const editProjectRequest = z.strictObject({
  ...reasonShape,
  /** The version that was edited. The request is refused if there is a newer one. */
  commit: z.string().max(64),
  texts: z.array(z.strictObject({ path: z.string().max(1_024), text })).max(16),
});
export type EditProjectRequest = z.infer<typeof editProjectRequest>;

export const pasteProjectRequest = z
  .strictObject({
    ...reasonShape,
    target: z.string().max(128),
    /** The compose file. */
    text: text.optional(),
    /**
     * A repository to use instead of `text`. Its `files` must be one of the `choices` that `lookAtRepository` returned.
     */
    repository: repositoryWishes.extend({ files: z.array(z.string().max(1_024)).max(16) }).optional(),
    /** An app whose template is used instead of `text`: `CATALOGUE/NAME`, or `NAME` in the first catalogue with it. */
    app: z.string().min(1).max(256).optional(),
    /** The machine that runs it. By default, the daemon's. */
    machine: z.string().max(128).optional(),
    /** The domain of the first website. */
    domain: z.string().min(1).max(253).optional(),
    /** The time of day at which newer images of the same tags are deployed, such as `04:00`. */
    followTags: z.string().max(128).optional(),
    variables: z.array(literalVariable).max(256).optional(),
    health: z.string().max(1_024).optional(),
    /** The text of a .env file. */
    envText: text.optional(),
    /** The website, as `SERVICE:PORT` or `none`. By default, those that the file declares or shows. */
    website: z.string().min(1).max(256).optional(),
    /** Where visitors reach the proposed websites. By default, each site gets a port on loopback. */
    addresses: z
      .strictObject({
        /** Takes the domains that the file declares. */
        takesDomains: z.boolean().optional(),
        /** A domain for some of the sites, by the `site` of their websites. */
        domains: z.record(z.string().max(1_024), z.string().max(253)).optional(),
        /** The further sites without a domain listen on every address. */
        opensPorts: z.boolean().optional(),
        agreeToTerms: z.boolean().optional(),
      })
      .optional(),
    /** If true, the service is added, with `root` as its only grant. Otherwise the project is only checked. */
    adds: z.boolean().optional(),
  })
  .refine(
    (one) => [one.text, one.repository, one.app].filter((source) => source !== undefined).length === 1,
    'either text, repository or app',
  );
export type PasteProjectRequest = z.infer<typeof pasteProjectRequest>;

export const pastedProject = z.object({
  schema: z.literal('idunn.pasted-project/v1'),
  target: z.string(),
  website: z.string().nullable(),
  /** All websites, with the domains that the file declares. The first is `website`. */
  websites: z.exactOptional(z.array(proposedWebsite)),
  /** The survey's `neededGrants` leave out `root`. */
  survey: projectSurvey,
});
export type PastedProject = z.infer<typeof pastedProject>;
