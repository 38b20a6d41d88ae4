DROP TABLE IF EXISTS orders, outbox;
CREATE TABLE orders (id integer PRIMARY KEY, cents integer NOT NULL);
CREATE TABLE outbox (order_id integer PRIMARY KEY);
