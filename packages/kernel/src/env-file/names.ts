/** The values of `--format`: the tools whose env files Idunn reads. */
export const ENV_FORMATS = ['compose', 'docker', 'dokku', 'dotenv', 'kamal', 'shell', 'systemd', 'vercel'] as const;
export type EnvFormat = (typeof ENV_FORMATS)[number];
