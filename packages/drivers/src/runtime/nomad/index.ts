export { NomadManager, type NomadOptions } from './manager.ts';
export { tryNomad } from './node.ts';
