// Reads the files of a service's state. Backups, migrations and replication share this code.

export * from './findings.ts';
export * from './judge.ts';
export * from './no-follow.ts';
export * from './own-files.ts';
export * from './servers.ts';
export * from './source-file.ts';
export * from './sqlite-files.ts';
