# The texts of the window. German; the same ids, arguments and order as in the other languages.

## Keys

do-submit = Enter
do-submit-digits = verkauft: 12*Code oder Name
do-help = Tasten
do-find = Suchen
do-find-digits = was getippt ist
do-quantity = Menge
do-quantity-digits = der markierten Zeile: 12
do-strike = Streichen
do-strike-digits = nochmal gedrückt, ist sie zurück
do-line = Zeile
do-customer = Kunde
do-customer-digits = Nummer, Telefon oder Name
do-price = Rabatt
do-price-digits = 10% Rabatt oder neuer Preis
do-hold = Parken
do-hold-digits = holt einen Parkbon
do-hold-list = Geparkte Verkäufe
do-returns = Retoure
do-returns-digits = eines Bons
do-more = Mehr
do-price-check = Preisinfo
do-price-check-digits = eines Codes
do-card = Karte
do-card-digits = Teil mit Karte: 20
do-total = Summe
do-total-digits = 20: gegebenes Bargeld; nochmal: passend
do-other-ways = Anders zahlen
do-back = Zurück
do-take-back = Letzten Teil, Rabatt oder Coupon zurück
do-print = Bon
do-gift-receipt = Geschenkbon
do-email = E-Mail
do-approvals = Freigeben
do-state = Kassen und Geräte
do-up = Nach oben
do-down = Nach unten
do-erase = Löschen
do-clear = Eingabe löschen
do-drawer = Kassenlade
do-day = Tag und Berichte
do-note = Notiz
do-reference = Referenz
do-tax = Andere Steuer
do-why = Warum der Preis?
do-newest-prices = Neueste Preise
do-keep-quote = Angebot
do-keep-order = Bestellung
do-void-sale = Verkauf abbrechen
do-print-elsewhere = Woanders drucken
do-training = Übung
do-customer-display = Anzeige für Kunden
do-look = Hell oder dunkel
do-letters = Größere Schrift
do-calibrate = Echte Größe
do-fullscreen = Vollbild
do-lock = Sperren
do-sign-out = Abmelden
do-no-sale = Ohne Verkauf öffnen
do-drop = In den Tresor
do-pay-in = Einlage
do-pay-out = Entnahme
do-open-drawer = Mit Wechselgeld beginnen
do-assign-drawer = Kassierer zuweisen
do-count-drawer = Zählen und schließen
do-confirm-date = Datum und Uhrzeit
do-open-day = Tag öffnen
do-report-x = X-Bericht
do-report-z = Z-Bericht
do-close-day = Tag der Kasse schließen
do-close-store = Tag des Markts schließen
do-stock = Bestand
do-exceptions = Zu prüfen
do-receipt-number = Nach Nummer
do-invite = Kasse hinzufügen
do-name-item = Benennen
do-gift-card = Geschenkkarte
do-points = Punkte
do-voucher = Gutschein
do-credit-note = Guthabenbon
do-account = Auf Rechnung
do-food-stamps = Lebensmittelmarken
do-cheque = Scheck
do-foreign-cash = Fremdwährung
do-price-with = Preis bei anderer Zahlart
do-refund-otherwise = Anders auszahlen
do-give-all-back = Alles zurückgeben
do-cancel-card = Kartenzahlung abbrechen
do-leave-card = Von Hand klären
do-other-customer = Anderer Kunde
do-new-customer = Neuer Kunde
do-unset-customer = Vom Verkauf nehmen
do-pay-account = Rechnung zahlen
do-edit-customer = Ändern
do-purchases = Einkäufe
do-merge-customer = Ist derselbe wie…
do-erase-customer = Vergessen
do-last-receipt = Letzter Bon
do-return-loose = Ohne Bon
do-empties = Leergut
do-void-receipt = Bon stornieren
do-take-goods-back = Zurücknehmen

## What is asked

ask-code = Scannen oder Code, Name, 12× tippen
ask-cash = Gegebenes Bargeld, oder weiter scannen
ask-words = Namen oder Nummer tippen
ask-number = Antippen oder Nummer tippen
ask-amount = Wie viel?
ask-quantity = Wie viele?
ask-what = Was?
ask-reason = Warum?
ask-tax = Welche Steuer?
ask-note = Was soll notiert werden?
ask-reference = Referenz des Kunden
ask-item = Artikel scannen oder tippen
ask-document = Gezeigtes Dokument
ask-empties = Leergut scannen: 6*Code
ask-receipt = Bonnummer, etwa 1-000042
ask-until = Bis wann? 2026-12-31
ask-name = Name
ask-phone = Telefon
ask-email = E-Mail
ask-email-other = E-Mail, falls abweichend
ask-merge = Nummer des anderen
ask-gift-card = Karte scannen oder Nummer tippen
ask-voucher = Gutschein scannen oder Nummer tippen
ask-credit-note = Guthabenbon scannen oder Nummer tippen
ask-cheque = Nummer des Schecks
ask-currency = Welche Währung?
ask-tender = Womit bezahlt?
ask-float = Wie viel ist zu Beginn darin?
ask-cashier = Nummer der Kassenkraft
ask-employee = Ihre Nummer
ask-sure = Sicher?
ask-stock-note = Lieferschein, Grund oder Markt
ask-approval = Braucht jemand anderen
ask-approval-help = Wer es freigibt, tippt hier die eigene Nummer oder tut es an einer anderen Kasse.
ask-approver = Nummer der freigebenden Person
ask-pin = PIN
ask-pin-unlock = PIN zum Weitermachen; der Verkauf bleibt
ask-close-window = Diese Kasse ausschalten?
ask-close-window-help = Sie verkauft erst nach dem nächsten Start wieder. Ein offener Verkauf bleibt.
ask-born = 1, 2 oder das Geburtsdatum
ask-price = Was kostet es?
ask-item-name = Wie heißt es?
ask-today = Heutiges Datum (TT.MM.JJJJ)
ask-time = Uhrzeit, etwa 14:30
ask-weight = Gewicht in { $unit }; Enter fragt die Waage
ask-serial = Seriennummer scannen
ask-lot = Charge scannen oder tippen
ask-piece = Scannen, was der Kunde wählt
ask-calibrate = Bankkarte anlegen und den Rahmen gleich breit machen.
optional = (Enter lässt es aus)
ask-version = Was soll gelten?
mark-exceptions = Wartet auf die Marktleitung
ask-decision = Was wurde getan?
ask-at-risk = Risiko übernehmen
decided-in-order = Geprüft, in Ordnung
decided-put-right = Berichtigt
decided-ours = Stand der Filiale behalten
decided-theirs = Stand der Zentrale übernehmen
decided-written-off = Abgeschrieben
yes = Ja

## Reasons

why-label = Regaletikett sagt es
why-damaged = Beschädigt oder kurz haltbar
why-match = Preis wie nebenan
why-other = Anderes
why-left = Kunde ist gegangen
why-cannot-pay = Kunde kann nicht zahlen
why-mistake = Aus Versehen gebucht
why-wrong-tender = Falsche Zahlart
why-changed-mind = Anders entschieden
why-asked = Kunde wünscht es
why-work = Die Arbeit braucht es
why-coins = Wechselgeld
why-look = Nachsehen
why-bill = Rechnung bezahlen
why-goods = Ware für den Markt
why-miscounted = Verzählt
why-more = Nimmt mehr
why-fewer = Nimmt weniger
why-wrong-item = Falscher Artikel, wie neu
why-broken = Kaputt
why-spoiled = Verdorben
why-customer-asks = Kunde will vergessen werden
why-no-card = Karte gibt es nicht mehr
why-terminal-silent = Terminal antwortet nicht
why-slip = Kunde hat einen Beleg
why-checked = Von Hand geprüft

## Choices

off-price = Neuer Preis
off-line-percent = % auf die Zeile
off-line-amount = Betrag auf die Zeile
off-sale-percent = % auf den Verkauf
off-sale-amount = Betrag auf den Verkauf
stock-receive = Ware kam an
stock-count = Gezählt
stock-adjust = Berichtigen
stock-in = Aus anderem Markt
stock-out = In anderen Markt
count-pieces = { $value } ×
count-foreign = { $value }, Summe
count-cheques = Schecks, Summe
count-vouchers = Gutscheine, Summe
tender-cash = Bar
tender-card = Karte
tender-account = Auf Rechnung
tender-any = Beliebig

## What is said

told-full = Zu viel wartet auf die Kasse; das wurde nicht angenommen.
told-full-hint = Warten, dann noch einmal eingeben.
told-dropped = { $count } wartende Eingaben verworfen.
told-dropped-hint = Verkauf prüfen und Fehlendes eingeben.
told-left-out = Ausgelassen: { $item }
told-quantity = { $count } ×
told-quantity-hint = Jetzt Artikel scannen oder tippen.
told-removed = Gestrichen: { $item }
told-removed-hint = Nochmal F4 holt es zurück.
told-voided = Verkauf abgebrochen: { $reason }
told-held = Geparkt als { $slip }
told-held-hint = F7 holt ihn zurück, an jeder Kasse.
told-give-back = { $amount } zurückgeben
told-too-young = Der Käufer ist zu jung dafür.
told-coupon = Coupon: { $coupon }
told-coupon-hint = Er gilt, wo er etwas abzieht.
told-customer = Kunde: { $name }
told-cash-moved = Notiert: { $amount }
told-counted = Lade gezählt und geschlossen.
told-drawer-open = Die Lade ist offen.
told-float = Die Kasse beginnt mit { $amount }
told-enter-again = Bitte neu erfassen: { $item }
told-not-on-receipt = Davon steht nichts mehr auf diesem Bon. Zeile antippen, oder zurück zum Verkauf.
supervisor = Aufsicht
told-done = Erledigt.
told-no-second-screen = Zweiten Bildschirm anschließen und die Kasse neu starten.
told-day-closed = Der Tag ist abgeschlossen.
told-day-unshared = Der Tag ist abgeschlossen. Noch nicht übertragen: { $count }
told-day-unshared-hint = Diese Kasse anlassen, bis sie wieder verbunden ist.
told-approved = Freigegeben.
told-exceptions = Die Marktleitung hat etwas zu prüfen.
told-exceptions-hint = Sie kann sich an dieser oder einer anderen Kasse anmelden.
told-printing = Geht an den Drucker.
told-emailing = Der Beleg wird an { $address } gesendet.
told-printing-hint = Wartet, solange der Drucker nicht kann.
told-gift-card = Auf der Karte: { $holds }
told-last-change = Letzter Verkauf: Rückgeld { $change }
told-mark-goods = Erst antippen, was zurückkommt.
told-no-badge = Dieser Schritt braucht keinen Ausweis.
told-no-receipt = Noch kein Bon.
told-scan-first = Erst die Ware scannen.
told-your-number = Sie haben hier die Nummer { $number }.
told-your-number-hint = Damit und mit der PIN melden Sie sich an. Scannen Sie etwas, um es zu verkaufen.
invited = An der neuen Kasse eintippen: sie fragt beim Start danach. Gilt { $count } Minuten, für eine Kasse.
told-no-slips = Kein Verkauf ist geparkt.
told-nobody-asks = Niemand bittet um Freigabe.
told-no-foreign-cash = Keine andere Währung hier.
told-nothing-to-take-back = Nichts wurde übergeben.
told-not-done-hint = Nicht erledigt. Gleich noch einmal.
told-other-price-hint = Neue Summe sagen, dann nochmal drücken.
told-paid-parts = Es wurde schon Geld genommen.
told-paid-parts-hint = × gibt einen Teil zurück.
not-signed-in = Erst anmelden.
not-locked = Erst mit PIN entsperren.
not-answered = Erst antworten oder Esc.
not-an-answer = Das passt hier nicht.
not-sold = { $count } gescannt, nicht verkauft. Nochmal drücken: trotzdem zahlen.
not-sold-hint = In der Tüte nachsehen, oder im roten Feld ablegen.
hint-units = Noch { $count }: { $offer }
hint-different = Noch { $count } andere: { $offer }
hint-amount = Für { $count } mehr: { $offer }
not-sold-title = Nicht verkauft: { $code }
put-away = Weggelegt
sure-quantity = { $count } Stück?
sure-cash = { $given } für { $due }?
sure-again = Dieselbe Taste nochmal, oder neu tippen.

## Screens

starting = Startet …
sign-in = Anmelden
no-customer = Kunde: Name, Telefon oder Karte
points = { $count ->
    [one] { $count } Punkt
   *[other] { $count } Punkte
}
tier-silver = Silber
tier-gold = Gold
owes = schuldet { $amount }
items = { $count ->
    [one] { $count } Artikel
   *[other] { $count } Artikel
}
lines = { $count ->
    [one] { $count } Zeile
   *[other] { $count } Zeilen
}
other-parts = Weitere Teile
would-save = spart { $amount }
saved = gespart { $amount }
tax = Steuer { $amount }
deposit = Pfand { $amount }
each = je { $price }
at-price = { $quantity } zu { $price }
comes-back = kommt zurück
coupon = Coupon { $coupon }
discount = { $off } Rabatt von Hand
take-back = Zurückgeben: { $what }
to-pay = Zu zahlen
still-to-pay = noch zu zahlen
to-give-back = Zurückzugeben
exact = Passend
give = { $amount } geben
other-ways = Geschenkkarte, Punkte, anders
keypad = 1 2 3
shift = Großbuchstaben und Zeichen
space = leer
looking = Sucht …
nothing-found = Nichts gefunden.
in-stock = Bestand, soweit hier bekannt
from-age = Ab { $years } Jahren
age-question = Ist der Käufer { $years } oder älter?
age-born = Geboren am { $day } oder früher
age-yes = Ja, gesehen
age-no = Nein, bleibt hier
kit-left = Noch { $count } von: { $of }
receipt-of = { $receipt } vom { $day }
all-came-back = alles zurück
returned-of = { $count } von { $left } zurück
money-goes = Geld geht zurück auf: { $ways }
charged-later = gelesen, später belastet
left-on-card = noch { $amount }
card-waiting = Karte einstecken oder auflegen
card-busy = Das Terminal arbeitet; Scans warten
card-cancelling = Terminal wird gestoppt.
card-doubt = Es wird von selbst nachgefragt. Kann der Kunde nicht warten: von Hand klären.
card-declined = Die Karte zahlt nicht: { $reason }
card-declined-hint = Noch einmal, oder anders zahlen.
give-back = Rückgeld
paid = Bezahlt
next-customer = Nächsten Kunden scannen
lane-slow = Kasse arbeitet …
waiting = { $count } Eingaben warten der Reihe nach; nichts geht verloren.
scans-wait = Wartende Scans: { $count }

## States

state-together = Verbunden
state-catching-up = Holt auf
state-partial = { $reachable } von { $lanes } Kassen verbunden
state-alone = Allein seit { $since }; verkauft weiter
state-alone-detail = { $count } Verkäufe zu teilen. Geschenkkarten, Punkte und Retouren brauchen die Leitung.
state-stop = Stopp
stop-hint = Hier nicht verkaufen. Kunden an eine andere Kasse, Leitung rufen.
in-training = Übung: nichts zählt
papers-wait = { $count ->
    [one] { $count } Beleg wartet.
   *[other] { $count } Belege warten.
}
no-printer = Diese Kasse hat keinen Drucker.
lane-this = diese hier
lane-reached = verbunden
lane-away = nicht erreichbar
head-office = Zentrale
hq-up-to-date = hat alles
hq-behind = { $count ->
    [one] { $count } Eintrag unterwegs
   *[other] { $count } Einträge unterwegs
}
hq-away = { $count } Einträge warten: { $problem }
printer = Drucker
warning = Warnung

## The customer's screen

welcome = Willkommen
thank-you = Danke
scan-receipt = Scannen für den Beleg
your-change = Ihr Rückgeld
card-or-cash = Karte oder bar?

## The first start

first-welcome = Willkommen
first-speak = Sprache
first-language = Deutsch
first-what = Was beginnt hier?
first-new = Ein neues Geschäft
first-join = Eine weitere Kasse eines Geschäfts
first-name = Wie heißt das Geschäft?
first-country = Wo ist es?
first-tax = Verkaufssteuer in Prozent, etwa 8,25
first-person = Wie heißen Sie?
first-pin = Eine PIN aus 4 bis 8 Ziffern wählen
first-goods = Was verkauft es?
first-scan = Ich benenne Waren beim Scannen
first-sample = Waren eines Supermarkts, zum Probieren
first-code = Der Code einer anderen Kasse: Mehr, Tag, Kasse hinzufügen
first-lane = Wie heißt diese Kasse?
first-wait = Einen Moment …
do-import = Waren aus einer Datei
do-take-over = Verkauf übernehmen
told-imported = Artikel übernommen: { $count }
told-no-open-sales = Keine andere Kasse hat einen offenen Verkauf.
goods-again = Erneut suchen
goods-where = Eine CSV-Datei auf einem USB-Stick oder in Downloads
goods-say-columns = Spalten mit Name und Preis antippen
goods-import = Jetzt übernehmen: { $count }
goods-left-out = Ausgelassene Zeilen: { $count }
goods-remarks = Hinweise: { $count }
field-price = Preis
field-barcode = Barcode
field-number = Artikelnr.
field-department = Gruppe
field-tax = Steuer
field-option = Variante
field-age = Mindestalter
field-none = Ungenutzt
country-us = Vereinigte Staaten
country-ca = Kanada
country-gb = Vereinigtes Königreich
country-ie = Irland
country-de = Deutschland
country-at = Österreich
country-ch = Schweiz
country-fr = Frankreich
country-es = Spanien
country-mx = Mexiko

sale-at-work = Läuft
sale-stranded = Kasse nicht erreichbar
sale-paid = { $amount } bezahlt
