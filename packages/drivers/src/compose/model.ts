// The output of `docker compose config --format json`. Only the fields that Idunn reads are named; the others pass
// through unchanged. In every text a `$` is doubled, so that Compose can read the model again.
import { z } from 'zod';

const texts = z.record(z.string(), z.string());
const byName = <Schema extends z.ZodType>(schema: Schema) => z.record(z.string(), schema);

const mount = z.looseObject({
  type: z.string(),
  source: z.string().optional(),
  target: z.string(),
  read_only: z.boolean().optional(),
});

const port = z.looseObject({
  target: z.int(),
  /** A port or a range. Without it, Docker chooses one. */
  published: z.string().optional(),
  host_ip: z.string().optional(),
  protocol: z.string().optional(),
});

const service = z.looseObject({
  image: z.string().optional(),
  build: z.looseObject({ context: z.string().optional(), dockerfile: z.string().optional() }).optional(),
  container_name: z.string().optional(),
  depends_on: byName(z.looseObject({ condition: z.string(), required: z.boolean().optional() })).optional(),
  environment: byName(z.string().nullable()).optional(),
  expose: z.array(z.string()).optional(),
  labels: texts.optional(),
  network_mode: z.string().optional(),
  networks: byName(z.looseObject({ aliases: z.array(z.string()).optional() }).nullable()).optional(),
  ports: z.array(port).optional(),
  restart: z.string().optional(),
  volumes: z.array(mount).optional(),
});

const resource = z.looseObject({
  name: z.string().optional(),
  external: z.union([z.boolean(), z.looseObject({})]).optional(),
  driver: z.string().optional(),
  driver_opts: texts.optional(),
  labels: texts.optional(),
});

const file = z.looseObject({ ...resource.shape, file: z.string().optional(), environment: z.string().optional() });

export const modelSchema = z.looseObject({
  name: z.string().optional(),
  services: byName(service),
  networks: byName(resource).optional(),
  volumes: byName(resource).optional(),
  secrets: byName(file).optional(),
  configs: byName(file).optional(),
});

/** A project as Compose has resolved it. It holds secrets, so it enters no plan, record, backup or log. */
export type ComposeModel = z.infer<typeof modelSchema>;
export type ModelService = z.infer<typeof service>;
export type ModelMount = z.infer<typeof mount>;
export type ModelFile = z.infer<typeof file>;

/** The variables whose values become secrets or configs. */
export const fileVariablesOf = ({ secrets = {}, configs = {} }: ComposeModel): readonly string[] =>
  [...Object.values(secrets), ...Object.values(configs)].flatMap(({ environment }) => environment ?? []);

/** Turns a text of the model into its real value, by undoing the doubling of `$`. */
export const unescaped = (text: string): string => text.replaceAll('$$', () => '$');
/** Doubles each `$`, so that Compose reads the text literally. */
export const escaped = (text: string): string => text.replaceAll('$', () => '$$');
