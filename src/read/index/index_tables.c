#include "index/index_tables.h"

#include <stdlib.h>
#include <string.h>

#include "index/rows.h"
#include "util/alloc.h"

/* clang-format off */

/* '$' stands for the schema that they are made in, "main." or "temp.". */

/* Earlier versions had other objects by some of these names, as views or as tables: each is dropped as what it was. */
static const char drop[] =
    "DROP VIEW IF EXISTS $message; DROP VIEW IF EXISTS $timer; DROP VIEW IF EXISTS $draw; DROP VIEW IF EXISTS $mark;"
    "DROP VIEW IF EXISTS $durable_write; DROP VIEW IF EXISTS $sync; DROP VIEW IF EXISTS $fault; DROP VIEW IF EXISTS $node;"
    "DROP TABLE IF EXISTS $connection; DROP TABLE IF EXISTS $name; DROP TABLE IF EXISTS $path;"
    "DROP TABLE IF EXISTS $message_row; DROP TABLE IF EXISTS $timer_row; DROP TABLE IF EXISTS $draw_row;"
    "DROP TABLE IF EXISTS $mark_row; DROP TABLE IF EXISTS $mark_text; DROP TABLE IF EXISTS $durable_write_row;"
    "DROP TABLE IF EXISTS $sync_row; DROP TABLE IF EXISTS $fault_row; DROP TABLE IF EXISTS $row_block;";

/* Rows by the million: names and paths by number, times in microseconds since the run began, `delay` and `lasted` as
 * distances, so that SQLite stores each in one to four bytes. Sequence numbers are those of the process's own stream. */
static const char tables[] =
    "CREATE TABLE $name(id INTEGER PRIMARY KEY, text TEXT NOT NULL, type TEXT);"
    "CREATE TABLE $path(id INTEGER PRIMARY KEY, text TEXT NOT NULL);"
    "CREATE TABLE $connection(id INTEGER PRIMARY KEY, a_node TEXT, b_node TEXT, a_address TEXT, b_address TEXT,"
    " opened REAL, closed REAL, a_process INTEGER, b_process INTEGER, a_opened INTEGER, b_opened INTEGER,"
    " a_closed INTEGER, b_closed INTEGER);"
    "CREATE TABLE $message_row(connection INTEGER, sender INTEGER, sent INTEGER, receiver INTEGER, received INTEGER,"
    " time INTEGER, delay INTEGER, length INTEGER, name INTEGER, term INTEGER, log_index INTEGER, entries INTEGER,"
    " commit_index INTEGER, success INTEGER);"
    "CREATE TABLE $timer_row(process INTEGER, sequence INTEGER, time INTEGER, name INTEGER, deadline INTEGER,"
    " expired INTEGER);"
    "CREATE TABLE $draw_row(process INTEGER, sequence INTEGER, time INTEGER, name INTEGER, value);"
    "CREATE TABLE $mark_row(process INTEGER, sequence INTEGER, time INTEGER, kind INTEGER, a INTEGER, b INTEGER,"
    " c INTEGER, text TEXT);"
    "CREATE TABLE $durable_write_row(process INTEGER, sequence INTEGER, time INTEGER, path INTEGER, offset INTEGER,"
    " length INTEGER, synced INTEGER, delay INTEGER);"
    "CREATE TABLE $sync_row(process INTEGER, sequence INTEGER, time INTEGER, lasted INTEGER, name INTEGER, path INTEGER,"
    " result INTEGER);"
    "CREATE TABLE $fault_row(process INTEGER, sequence INTEGER, time INTEGER, name INTEGER, peer TEXT);";

#define EVENT(process, sequence) process ".node || '@' || (" process ".event_base + " sequence ")"
#define SECONDS(us) "(" us ") / 1e6"

#define MESSAGES \
    " CASE WHEN m.sent IS NULL THEN " EVENT("r", "m.received") " ELSE " EVENT("s", "m.sent") " END AS event," \
    " ifnull(s.node, r.node) AS node, " SECONDS("ifnull(m.time, m.delay)") " AS time," \
    " s.node AS sender, r.node AS receiver, ifnull(n.type, n.text) AS type, m.term AS term, m.log_index AS log_index," \
    " m.entries AS entries, m.commit_index AS commit_index, m.success AS success," \
    " " EVENT("r", "m.received") " AS received_event, " SECONDS("ifnull(m.time, 0) + m.delay") " AS received_time," \
    " m.length AS length, n.text AS name, m.connection AS connection, m.rowid AS id," \
    " m.sender AS sender_process, m.sent AS sender_sequence," \
    " m.receiver AS receiver_process, m.received AS receiver_sequence" \
    " FROM message_row m LEFT JOIN name n ON n.id = m.name LEFT JOIN process s ON s.number = m.sender" \
    " LEFT JOIN process r ON r.number = m.receiver"

/* The first columns of all of them are event, node and time. */
static const char views[] =
    "CREATE VIEW $node AS SELECT node, incarnation, (start_time - began) / 1e9 AS started,"
    " CASE WHEN end_time > 0 THEN (end_time - began) / 1e9 END AS ended,"
    " CASE WHEN status >= 0 AND status & 127 = 0 THEN status >> 8 END AS exit_status,"
    " CASE WHEN status >= 0 AND status & 127 THEN status & 127 END AS signal,"
    " exe AS program, pid, events, number AS process"
    " FROM process, (SELECT min(start_time) AS began FROM process) WHERE number > 0;"

    "CREATE VIEW $message AS SELECT" MESSAGES ";"

    "CREATE VIEW $timer AS SELECT " EVENT("p", "t.sequence") " AS event, p.node AS node, " SECONDS("t.time") " AS time,"
    " n.text AS kind, " SECONDS("t.deadline") " AS deadline, t.expired AS expired,"
    " t.process AS process, t.sequence AS sequence"
    " FROM timer_row t LEFT JOIN name n ON n.id = t.name LEFT JOIN process p ON p.number = t.process;"

    "CREATE VIEW $draw AS SELECT " EVENT("p", "d.sequence") " AS event, p.node AS node, " SECONDS("d.time") " AS time,"
    " n.text AS source, d.value AS value, d.process AS process, d.sequence AS sequence"
    " FROM draw_row d LEFT JOIN name n ON n.id = d.name LEFT JOIN process p ON p.number = d.process;"

    /* enum drd_mark_kind of include/drd/drd.h */
    "CREATE VIEW $mark AS SELECT " EVENT("p", "m.sequence") " AS event,"
    " p.node || CASE WHEN m.kind > 255 THEN '/' || (m.kind >> 8) ELSE '' END AS node, " SECONDS("m.time") " AS time," /* drd_mark_of() */
    " CASE m.kind & 255 WHEN 1 THEN 'term' WHEN 2 THEN 'vote' WHEN 3 THEN 'role' WHEN 4 THEN 'append' WHEN 5 THEN 'truncate'"
    " WHEN 6 THEN 'commit' WHEN 7 THEN 'apply' WHEN 8 THEN 'snapshot' WHEN 9 THEN 'configuration' WHEN 10 THEN 'node'"
    " WHEN 11 THEN 'text' WHEN 12 THEN 'read' WHEN 13 THEN 'write' WHEN 14 THEN 'result' ELSE m.kind & 255 END AS kind,"
    " m.a AS a, m.b AS b, m.c AS c, m.text AS text, m.process AS process, m.sequence AS sequence"
    " FROM mark_row m LEFT JOIN process p ON p.number = m.process;"

    "CREATE VIEW $durable_write AS SELECT " EVENT("p", "w.sequence") " AS event, p.node AS node,"
    " " SECONDS("w.time") " AS time, f.text AS path, w.offset AS offset, w.length AS length,"
    " " EVENT("p", "w.sequence + w.synced") " AS sync_event, " SECONDS("w.time + w.delay") " AS sync_time,"
    " w.process AS process, w.sequence AS sequence, w.sequence + w.synced AS sync_sequence"
    " FROM durable_write_row w LEFT JOIN path f ON f.id = w.path LEFT JOIN process p ON p.number = w.process;"

    "CREATE VIEW $sync AS SELECT " EVENT("p", "s.sequence") " AS event, p.node AS node, " SECONDS("s.time") " AS time,"
    " n.text AS call, f.text AS path, " SECONDS("s.lasted") " AS lasted, s.result AS result,"
    " s.process AS process, s.sequence AS sequence"
    " FROM sync_row s LEFT JOIN name n ON n.id = s.name LEFT JOIN path f ON f.id = s.path"
    " LEFT JOIN process p ON p.number = s.process;"

    "CREATE VIEW $fault AS SELECT " EVENT("p", "f.sequence") " AS event, p.node AS node, " SECONDS("f.time") " AS time,"
    " n.text AS fault, f.peer AS peer, f.process AS process, f.sequence AS sequence"
    " FROM fault_row f LEFT JOIN name n ON n.id = f.name LEFT JOIN process p ON p.number = f.process;";

/* The tables above as views on the blocks. When something happened and what a message says is not in the blocks. */
static const char blocks[] =
    "CREATE TEMP VIEW name AS SELECT id, text, NULL AS type FROM main.name;"
    "CREATE TEMP VIEW connection AS SELECT id, a.node AS a_node, b.node AS b_node, a_address, b_address,"
    " NULL AS opened, NULL AS closed, a_process, b_process, a_opened, b_opened, a_closed, b_closed FROM main.connection"
    " LEFT JOIN process a ON a.number = a_process LEFT JOIN process b ON b.number = b_process;"
    "CREATE TEMP VIEW message_row AS SELECT m.way / 2 AS connection,"
    " CASE WHEN m.sent IS NULL THEN NULL WHEN m.way % 2 THEN c.b_process ELSE c.a_process END AS sender, m.sent AS sent,"
    " CASE WHEN m.received IS NULL THEN NULL WHEN m.way % 2 THEN c.a_process ELSE c.b_process END AS receiver,"
    " m.received AS received, NULL AS time, NULL AS delay, m.length AS length, m.name AS name, NULL AS term,"
    " NULL AS log_index, NULL AS entries, NULL AS commit_index, NULL AS success, m.rowid AS rowid"
    " FROM message_rows m LEFT JOIN main.connection c ON c.id = m.way / 2;"
    "CREATE TEMP VIEW timer_row AS SELECT process, sequence, NULL AS time, name,"
    " (deadline - (SELECT min(start_time) FROM process)) / 1000 AS deadline, expired FROM timer_rows;"
    "CREATE TEMP VIEW draw_row AS SELECT process, sequence, NULL AS time, name, value FROM main.draw_row;"
    "CREATE TEMP VIEW mark_row AS SELECT m.process AS process, m.sequence AS sequence, NULL AS time, kind, a, b, c, text"
    " FROM mark_rows m LEFT JOIN mark_text t ON t.process = m.process AND t.sequence = m.sequence;"
    "CREATE TEMP VIEW durable_write_row AS SELECT process, sequence, NULL AS time, path, offset, length, synced,"
    " NULL AS delay FROM durable_write_rows;"
    "CREATE TEMP TABLE sync_row(process, sequence, time, lasted, name, path, result);"
    "CREATE TEMP TABLE fault_row(process, sequence, time, name, peer);";

/* clang-format on */

static const char *const statements[INDEX_ALL] = {
    [INSERT_NAME] = "INSERT INTO name VALUES(?, ?, ?)",
    [INSERT_PATH] = "INSERT INTO path VALUES(?, ?)",
    [INSERT_CONNECTION] = "INSERT OR IGNORE INTO connection(id) VALUES(?)",
    [INSERT_MESSAGE] = "INSERT INTO message_row VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?)",
    [INSERT_TIMER] = "INSERT INTO timer_row VALUES(?,?,?,?,?,?)",
    [INSERT_DRAW] = "INSERT INTO draw_row VALUES(?,?,?,?,?)",
    [INSERT_MARK] = "INSERT INTO mark_row VALUES(?,?,?,?,?,?,?,?)",
    [INSERT_WRITE] = "INSERT INTO durable_write_row VALUES(?,?,?,?,?,?,?,?)",
    [INSERT_SYNC] = "INSERT INTO sync_row VALUES(?,?,?,?,?,?,?)",
    [INSERT_FAULT] = "INSERT INTO fault_row VALUES(?,?,?,?,?)",
    [PUT_A] =
        "UPDATE connection SET a_process = ?2, a_opened = ?3, a_address = ?4, b_address = COALESCE(b_address, ?5),"
        " opened = COALESCE(opened, ?6) WHERE id = ?1",
    [PUT_B] =
        "UPDATE connection SET b_process = ?2, b_opened = ?3, b_address = ?4, a_address = COALESCE(a_address, ?5),"
        " opened = COALESCE(opened, ?6) WHERE id = ?1",
    [CLOSE_A] = "UPDATE connection SET a_process = ?2, a_closed = ?3, closed = COALESCE(closed, ?4),"
                " a_node = (SELECT node FROM process WHERE number = ?2) WHERE id = ?1",
    [CLOSE_B] = "UPDATE connection SET b_process = ?2, b_closed = ?3, closed = COALESCE(closed, ?4),"
                " b_node = (SELECT node FROM process WHERE number = ?2) WHERE id = ?1",
};

/* Run SQL in which '$' stands for a schema. */
static bool execute(sqlite3 *db, const char *sql, const char *schema)
{
    size_t length = 1;
    for (const char *p = sql; *p; p++)
        length += *p == '$' ? strlen(schema) : 1;
    char *text = xmalloc(length), *out = text;
    for (const char *p = sql; *p; p++) {
        if (*p == '$')
            out = stpcpy(out, schema);
        else
            *out++ = *p;
    }
    *out = '\0';
    bool good = sqlite3_exec(db, text, NULL, NULL, NULL) == SQLITE_OK;
    free(text);
    return good;
}

bool index_tables_make(sqlite3 *db, enum index_place place)
{
    const char *schema = place == INDEX_IN_RUN ? "main." : "temp.";
    return execute(db, drop, schema) && execute(db, tables, schema) && execute(db, views, schema);
}

bool index_tables_prepare(sqlite3 *db, sqlite3_stmt *statement[INDEX_STATEMENTS], struct batch *batch[INDEX_BATCHES])
{
    for (int i = 0; i < INDEX_STATEMENTS; i++)
        if (sqlite3_prepare_v2(db, statements[i], -1, &statement[i], NULL) != SQLITE_OK)
            return false;
    for (int i = 0; i < INDEX_BATCHES; i++)
        if (!(batch[i] = batch_create(db, statements[INDEX_STATEMENTS + i])))
            return false;
    return true;
}

bool index_tables_old(sqlite3 *db)
{
    return rows_register(db) && execute(db, blocks, "") && execute(db, views, "temp.");
}

bool index_tables_add_probed(sqlite3 *db)
{
    return execute(db,
                   "CREATE TABLE $probed_message AS SELECT" MESSAGES " WHERE 0; DROP VIEW IF EXISTS $message;"
                   "CREATE VIEW $message AS SELECT" MESSAGES " UNION ALL SELECT * FROM probed_message",
                   "temp.");
}
