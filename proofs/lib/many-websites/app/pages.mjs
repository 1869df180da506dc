// The frontend and the admin tool.
import { serve } from './serve.mjs';

serve(3000, async () => ({ page: process.env.PAGE }));
