<%-- The application for Tomcat. With POOL, at most that many requests have a connection to the database. --%>
<%@ page session="false" trimDirectiveWhitespaces="true" import="java.io.*,java.net.Socket,java.util.concurrent.Semaphore" %>
<%!
static final Semaphore pool = new Semaphore(Integer.parseInt(System.getenv().getOrDefault("POOL", "1000000")), true);

static String query(String text) throws IOException {
    pool.acquireUninterruptibly();
    try (Socket database = new Socket(System.getenv("DATABASE_HOST"), Integer.parseInt(System.getenv("DATABASE_PORT")))) {
        database.getOutputStream().write((text + "\n").getBytes());
        return new BufferedReader(new InputStreamReader(database.getInputStream())).readLine();
    } finally {
        pool.release();
    }
}
%>
<%
if (request.getRequestURI().equals("/up")) {
    out.println("up");
    return;
}
int size = request.getInputStream().readAllBytes().length;
String text = java.util.Objects.toString(request.getQueryString(), "");
out.println(System.getenv("AS_INSTANCE") + " " + query(text + "&bytes=" + size));
%>
