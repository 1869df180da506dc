import { Pool } from 'pg';

// The name `db` belongs to another project, and resolves over the network that both share.
export const pool = new Pool({ host: 'db', user: 'shop', database: 'shop', password: process.env.DB_PASSWORD, max: 4 });
pool.on('error', (error) => console.error(error.message));
