-- A transfer moves 1 from assets to payouts. A dump and a copy read the notes between the two.
CREATE TABLE assets (amount integer);
INSERT INTO assets VALUES (1000000);
CREATE TABLE notes (id integer, note text);
INSERT INTO notes
WITH RECURSIVE numbers (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM numbers WHERE n < 199)
SELECT a.n * 200 + b.n, 'DROP ROLE IF EXISTS auditor; -- is only the text of a note' FROM numbers a, numbers b;
CREATE TABLE payouts (amount integer);
INSERT INTO payouts VALUES (0);
