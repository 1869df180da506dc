import { z } from 'zod';
import { projectService } from './plan/project.ts';
import { projectDeclarations } from './project-declarations.ts';

/** Access to the machine that a project asks for, and that the binding must therefore grant (I11). */
export const projectGrant = z.object({
  /** The grant, as it is written in `compose.grants` or passed to `idunn up --grant`. */
  grant: z.string(),
  /** A narrower grant that also lets the project run, such as the same port on loopback only. */
  narrower: z.exactOptional(z.string()),
  /** Who asks for what, as in `db publishes port 5432 to every address`. */
  because: z.string(),
});

export const surveyedService = z.object({
  ...projectService.shape,
  /**
   * The service's published and exposed ports, in the file's order. `published` is `null` for a port that is only
   * exposed.
   */
  ports: z.array(
    z.object({ port: z.int(), protocol: z.enum(['tcp', 'udp']), host: z.string(), published: z.int().nullable() }),
  ),
  dependsOn: z.array(z.string()),
  /** The other services whose address is in one of its variables, by their name or their published port. */
  calls: z.exactOptional(z.array(z.string())),
  /** Whether the compose file gives it a place for its data: a named volume, or a writable path outside Git. */
  hasVolume: z.exactOptional(z.boolean()),
});

/** A network or a volume that a project shares, or that other projects on its machine name too. */
export const commonName = z.object({
  kind: z.enum(['network', 'volume']),
  name: z.string(),
  /** Whether the file has `external: true`, and so expects another project to create it. */
  isExternal: z.boolean(),
  others: z.array(z.object({ target: z.string(), isExternal: z.boolean() })),
});
export type CommonName = z.infer<typeof commonName>;

/** What Compose read in a commit, before anything is granted. Only `oldProject` holds values of variables. */
export const projectSurvey = z.object({
  schema: z.literal('idunn.project-survey/v1'),
  commit: z.string(),
  /** The compose files that were read, or else the Dockerfile. */
  files: z.array(z.string()),
  /**
   * The variables that the files use without a default, and that have no value. While a `required` variable is unset,
   * Compose cannot read the project.
   */
  unsetVariables: z.array(z.object({ name: z.string(), required: z.boolean() })),
  /** The variables of the binding that certainly reach no container and no build. */
  unusedVariables: z.exactOptional(z.array(z.string())),
  /**
   * The variables of the binding for which `services` keep another value. `hasEffect` says whether anything else gets
   * the variable. `file` is an env file that is stored whole and sets it.
   */
  overriddenVariables: z.exactOptional(
    z.array(
      z.object({
        name: z.string(),
        services: z.array(z.string()),
        /** Whether anything else in the project gets the variable. */
        hasEffect: z.boolean(),
        file: z.exactOptional(z.string()),
      }),
    ),
  ),
  /** Maps a container's variable to the differently named variables from which the compose files fill it. */
  renamedVariables: z.exactOptional(z.record(z.string(), z.array(z.string()))),
  /** The files that the project needs, that Git does not track, and that the binding does not provide. */
  missingFiles: z.array(z.object({ path: z.string(), use: z.enum(['env_file', 'secret', 'config']) })),
  /** Empty while a required variable is unset. */
  services: z.array(surveyedService),
  /** The profiles that the files define and the binding does not choose. */
  otherProfiles: z.array(z.string()),
  /** The named volumes and the mounted paths of the repository. */
  volumes: z.array(z.string()),
  /** What the binding does not grant yet. */
  neededGrants: z.array(projectGrant),
  /** The networks and volumes that the project shares, or that other projects name too. Omitted if there are none. */
  commonNames: z.exactOptional(z.array(commonName)),
  /** The grants that would publish the ports which `compose.other_ports` leaves closed. */
  closedPorts: z.exactOptional(z.array(projectGrant)),
  /**
   * Set only for a Coolify template. It lists the possible websites, the most likely first, and the secrets that Idunn
   * will generate. `main` is the website that the template marks, by its comment `# port:` or by being a proxy.
   */
  template: z.exactOptional(
    z.object({ websites: z.array(z.string()), main: z.exactOptional(z.string()), generated: z.array(z.string()) }),
  ),
  /** The websites and protections that the files declare for other proxies. Omitted if there are none. */
  declared: z.exactOptional(projectDeclarations),
  /** Warnings about the project, for example that it mounts its source code or runs a development server. */
  warnings: z.array(z.string()),
  /**
   * The Compose projects that run on the machine without Idunn and have this project's name or services. The most
   * likely match comes first.
   */
  plainProjects: z.exactOptional(
    z.array(
      z.object({
        name: z.string(),
        directory: z.string().nullable(),
        match: z.enum(['name', 'services']),
        isRunning: z.boolean(),
      }),
    ),
  ),
  /** The Compose projects of which Docker has only volumes, as after `docker compose down`. */
  downProjects: z.exactOptional(z.array(z.string())),
  /** The project that the new one is to take over: its published ports, and its untracked files in base64. */
  oldProject: z.exactOptional(
    z.object({
      ports: z.array(
        z.object({ service: z.string(), port: z.int(), protocol: z.string(), host: z.string(), published: z.int() }),
      ),
      files: z.record(z.string(), z.string()),
      /** The compose files that the old project was started with, by their paths on the machine. */
      composeFiles: z.exactOptional(z.array(z.string())),
      /** The untracked files of its read-only mounts that the binding lacks, each with its owner and mode. */
      mountedFiles: z.exactOptional(z.array(z.object({ path: z.string(), content: z.string(), mode: z.string() }))),
    }),
  ),
});

export type ProjectGrant = z.infer<typeof projectGrant>;
export type ProjectSurvey = z.infer<typeof projectSurvey>;
