export { attendantBuild, attendantProgram, probeServerProgram, rehearserProgram } from './installation.ts';
export { probeAddress } from './probes/probe.ts';
