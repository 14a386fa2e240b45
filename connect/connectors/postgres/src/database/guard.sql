-- An existing schema is an error: its owner would control a function that runs with the rights of each user.
CREATE SCHEMA milena_connect;

CREATE FUNCTION milena_connect.keep_tables_writable() RETURNS event_trigger LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET jit = off AS $$
DECLARE
    change text;
BEGIN
    FOR change IN
        WITH RECURSIVE family(member) AS (
            SELECT objid FROM pg_event_trigger_ddl_commands() WHERE classid = 'pg_class'::regclass
            -- A drop does not tell which tables have lost their key with it, but it has locked them.
            UNION SELECT oid FROM pg_class JOIN pg_locks ON relation = oid
                WHERE tg_tag LIKE 'DROP %' AND oid >= 16384 AND pg_has_role(relowner, 'USAGE')
                    AND pid = pg_backend_pid() AND mode IN ('AccessExclusiveLock', 'ShareUpdateExclusiveLock')
            UNION SELECT inhrelid FROM family JOIN pg_inherits ON inhparent = member)
        SELECT format('ALTER TABLE %s REPLICA IDENTITY %s', c.oid::regclass, CASE WHEN has_key THEN 'DEFAULT' ELSE 'FULL' END)
        FROM pg_class c, LATERAL (SELECT
            EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND indimmediate) AS has_key,
            EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisreplident) AS has_index,
            EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND (attgenerated = 'v' OR attgenerated = 's'
                AND EXISTS (SELECT FROM pg_publication p WHERE :condition AND to_jsonb(p) ->> 'pubgencols' = 'n'))) AS has_unsent_column) facts
        WHERE c.oid = ANY (ARRAY(TABLE family)) AND relkind = 'r' AND relpersistence = 'p'
            -- From version 18 on, FULL blocks a table with a generated column that the publication does not send.
            AND (relreplident = 'd' AND NOT has_key OR relreplident = 'i' AND NOT has_index
                OR relreplident = 'f' AND has_key AND has_unsent_column)
            AND EXISTS (SELECT FROM pg_publication WHERE :condition)
    LOOP
        EXECUTE change;
        RAISE NOTICE 'milena-connect keeps a published table writable: %', change;
    END LOOP;
EXCEPTION WHEN OTHERS THEN
    RAISE WARNING 'milena-connect cannot set a replica identity: %', SQLERRM;
END $$;

CREATE EVENT TRIGGER milena_connect ON ddl_command_end
WHEN TAG IN ('CREATE TABLE', 'CREATE TABLE AS', 'SELECT INTO', 'CREATE SCHEMA', 'ALTER TABLE',
    'DROP INDEX', 'DROP DOMAIN', 'DROP TYPE', 'DROP EXTENSION')
EXECUTE FUNCTION milena_connect.keep_tables_writable();

-- Tools for migrations set session_replication_role, which turns other triggers off.
ALTER EVENT TRIGGER milena_connect ENABLE ALWAYS;
