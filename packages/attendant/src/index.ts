export { attendantBuild, attendantProgram, rehearserProgram } from './installation.ts';
export { probeAddress } from './probes/probe.ts';
