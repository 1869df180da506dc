export { ENV_FORMATS, type EnvEntry, type EnvFault, type EnvFormat, parseEnvFile } from '@idunn/kernel/env-file';
