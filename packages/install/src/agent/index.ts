export { allowOnMachine } from './allow.ts';
export { AGENT_FOLDER, agentKey, createAgentFiles, joinAndStart } from './install.ts';
export { packagesFor } from './packages.ts';
