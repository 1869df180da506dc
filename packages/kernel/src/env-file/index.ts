export { ENV_FORMATS, type EnvFormat } from './names.ts';
export { type EnvEntry, type EnvFault, parseEnvFile } from './parse.ts';
