# On-screen text of the register. German; all languages have the same ids, arguments, and order.

## Commands

do-submit = Enter
do-submit-digits = erfasst: 12*Code oder Name
do-help = Tasten
do-find = Suchen
do-find-digits = nach der Eingabe
do-quantity = Menge
do-quantity-digits = der markierten Zeile: 12
do-strike = Storno
do-strike-digits = nochmal: rückgängig
do-line = Zeile
do-customer = Kunde
do-customer-digits = Nummer, Telefon oder Name
do-price = Rabatt
do-price-digits = 10% Rabatt oder neuer Preis
do-hold = Parken
do-hold-digits = holt einen Bon zurück
do-hold-list = Geparkte Bons
do-returns = Retoure
do-returns-digits = mit Bonnummer
do-more = Mehr
do-price-check = Preisinfo
do-price-check-digits = mit Artikelcode
do-card = Karte
do-card-digits = Teilbetrag: 20
do-total = Summe
do-total-digits = 20: Gegeben; nochmal: passend
do-other-ways = Andere Zahlart
do-back = Zurück
do-take-back = Zahlung, Rabatt oder Coupon stornieren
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
do-tax = Steuer ändern
do-why = Preisdetails
do-newest-prices = Preise neu laden
do-keep-quote = Angebot
do-keep-order = Bestellung
do-void-sale = Bonabbruch
do-print-elsewhere = Anderer Drucker
do-training = Schulung
do-customer-display = Anzeige für Kunden
do-look = Hell oder dunkel
do-letters = Größere Schrift
do-calibrate = Anzeige kalibrieren
do-fullscreen = Vollbild
do-lock = Sperren
do-sign-out = Abmelden
do-no-sale = Nullbon
do-drop = Abschöpfung
do-pay-in = Einlage
do-pay-out = Entnahme
do-open-drawer = Anfangsbestand
do-assign-drawer = Lade zuweisen
do-count-drawer = Kassensturz
do-confirm-date = Datum und Uhrzeit
do-open-day = Tag eröffnen
do-report-x = X-Bericht
do-report-z = Z-Bericht
do-close-day = Tagesende Kasse
do-close-store = Tagesende Filiale
do-stock = Bestand
do-exceptions = Zu prüfen
do-receipt-number = Nach Nummer
do-invite = Kasse hinzufügen
do-continue = Ohne Kasse fortfahren
do-continue-help = Nur mit der Filialleitung
do-name-item = Artikel anlegen
do-gift-card = Geschenkkarte
do-points = Punkte
do-voucher = Gutschein
do-credit-note = Gutschrift
do-account = Auf Rechnung
do-food-stamps = EBT
do-check = Scheck
do-foreign-cash = Fremdwährung
do-price-with = Preis je Zahlart
do-refund-otherwise = Anders erstatten
do-give-all-back = Zahlungen stornieren
do-cancel-card = Abbrechen
do-leave-card = Später klären
do-other-customer = Kunde wechseln
do-new-customer = Neuer Kunde
do-unset-customer = Vom Bon entfernen
do-pay-account = Konto ausgleichen
do-edit-customer = Bearbeiten
do-purchases = Einkäufe
do-merge-customer = Kunden vereinen
do-erase-customer = Kunde löschen
do-last-receipt = Letzter Bon
do-return-loose = Ohne Bon
do-empties = Leergut
do-void-receipt = Bon stornieren
do-take-goods-back = Zurücknehmen

## Prompts

ask-code = Scannen oder Code, Name, 12× eingeben
ask-cash = Gegeben eingeben oder weiter scannen
ask-words = Name oder Nummer eingeben
ask-number = Antippen oder Nummer eingeben
ask-amount = Betrag
ask-quantity = Menge
ask-what = Art
ask-reason = Grund
ask-tax = Steuerklasse
ask-note = Notiz
ask-reference = Kundenreferenz
ask-item = Artikel scannen oder eingeben
ask-document = Ausweis des Kunden
ask-empties = Leergut scannen: 6*Code
ask-receipt = Bonnummer, etwa 1-000042
ask-until = Enddatum, etwa 2026-12-31
ask-name = Name
ask-phone = Telefon
ask-email = E-Mail
ask-email-other = E-Mail, falls abweichend
ask-merge = Nummer des anderen Kunden
ask-gift-card = Karte scannen oder Nummer eingeben
ask-voucher = Gutschein scannen oder Nummer eingeben
ask-credit-note = Gutschrift scannen oder Nummer eingeben
ask-check = Schecknummer
ask-currency = Währung
ask-tender = Zahlart
ask-float = Wechselgeld in der Lade
ask-cashier = Personalnummer der Kassenkraft
ask-employee = Personalnummer
ask-sure = Bestätigen
ask-stock-note = Lieferschein, Grund oder Filiale
ask-approval = Freigabe nötig
ask-approval-help = Zur Freigabe hier die Personalnummer eingeben oder an einer anderen Kasse freigeben.
ask-approver = Personalnummer für die Freigabe
ask-pin = PIN
ask-pin-unlock = Mit PIN entsperren. Der Bon bleibt offen.
ask-close-window = Diese Kasse ausschalten?
ask-close-window-help = Sie verkauft erst nach dem nächsten Start wieder. Ein offener Verkauf bleibt.
ask-born = 1, 2 oder das Geburtsdatum
ask-price = Preis eingeben
ask-item-name = Artikelname
ask-today = Heutiges Datum (TT.MM.JJJJ)
ask-time = Uhrzeit, etwa 14:30
ask-weight = Gewicht in { $unit }; Enter liest die Waage
ask-serial = Seriennummer scannen
ask-lot = Charge scannen oder eingeben
ask-piece = Auswahl des Kunden scannen
ask-calibrate = Bankkarte anlegen und den Rahmen gleich breit machen.
optional = (optional)
ask-version = Was soll gelten?
mark-exceptions = Prüfung durch Filialleitung
ask-decision = Ergebnis
ask-at-risk = Offline annehmen
ask-manager = Personalnummer der Filialleitung
ask-continue-risk = Die Filiale arbeitet ohne { $names } weiter. Dort eingelöste Geschenkkarten, Coupons und Erstattungen könnten erneut angenommen werden, bis { $limit } je Kasse und Tag. Die Verkäufe werden bei der Rückkehr nachgetragen. Wenn möglich, schalten Sie die Kasse stattdessen ein.
accept-risk = Risiko übernehmen
decided-in-order = Geprüft, in Ordnung
decided-put-right = Korrigiert
decided-ours = Stand der Filiale behalten
decided-theirs = Stand der Zentrale übernehmen
decided-written-off = Ausgebucht
yes = Ja

## Reasons

why-label = Preis laut Regaletikett
why-damaged = Beschädigt oder kurzes MHD
why-match = Preisangleichung
why-other = Sonstiges
why-left = Kunde ist gegangen
why-cannot-pay = Kunde kann nicht zahlen
why-mistake = Fehlbuchung
why-wrong-tender = Falsche Zahlart
why-changed-mind = Nichtgefallen
why-asked = Kundenwunsch
why-work = Betrieblicher Grund
why-coins = Geld wechseln
why-look = Lade prüfen
why-bill = Rechnung bezahlen
why-goods = Einkauf für die Filiale
why-miscounted = Verzählt
why-more = Nimmt mehr
why-fewer = Nimmt weniger
why-wrong-item = Falscher Artikel, wie neu
why-broken = Defekt
why-spoiled = Verdorben
why-customer-asks = Löschung auf Kundenwunsch
why-no-card = Karte nicht vorhanden
why-terminal-silent = Terminal antwortet nicht
why-slip = Kunde hat Kartenbeleg
why-checked = Manuell geprüft

## Choices

off-price = Neuer Preis
off-line-percent = % auf die Zeile
off-line-amount = Betrag auf die Zeile
off-sale-percent = % auf den Verkauf
off-sale-amount = Betrag auf den Verkauf
stock-receive = Wareneingang
stock-count = Inventur
stock-adjust = Korrektur
stock-in = Umlagerung Eingang
stock-out = Umlagerung Ausgang
count-pieces = { $value } ×
count-foreign = { $value }, Summe
count-checks = Schecks, Summe
count-vouchers = Gutscheine, Summe
tender-cash = Bar
tender-card = Karte
tender-account = Auf Rechnung
tender-any = Beliebig

## Notifications

told-full = Die Kasse ist ausgelastet. Eingabe nicht angenommen.
told-full-hint = Warten, dann noch einmal eingeben.
told-dropped = { $count ->
    [one] { $count } wartende Eingabe verworfen.
   *[other] { $count } wartende Eingaben verworfen.
}
told-dropped-hint = Verkauf prüfen und Fehlendes eingeben.
told-left-out = Nicht erfasst: { $item }
told-quantity = { $count } ×
told-quantity-hint = Jetzt Artikel scannen oder eingeben.
told-removed = Storniert: { $item }
told-removed-hint = Nochmal F4 macht es rückgängig.
told-voided = Bon abgebrochen: { $reason }
told-held = Geparkt als { $slip }
told-held-hint = F7 holt ihn zurück, an jeder Kasse.
told-give-back = { $amount } zurückgeben
told-too-young = Das Mindestalter ist nicht erreicht.
told-coupon = Coupon: { $coupon }
told-coupon-hint = Er wird nur eingelöst, wenn er Rabatt gibt.
told-customer = Kunde: { $name }
told-cash-moved = Gebucht: { $amount }
told-counted = Kassensturz abgeschlossen.
told-drawer-open = Die Lade ist offen.
told-float = Anfangsbestand: { $amount }
told-enter-again = Bitte neu erfassen: { $item }
told-not-on-receipt = Davon steht nichts mehr auf diesem Bon. Zeile antippen, oder zurück zum Verkauf.
supervisor = Aufsicht
told-done = Erledigt.
told-no-second-screen = Zweiten Bildschirm anschließen und die Kasse neu starten.
told-day-closed = Der Tag ist abgeschlossen.
told-day-unreplicated = Der Tag ist abgeschlossen. Noch nicht übertragen: { $count }
told-day-unreplicated-hint = Diese Kasse anlassen, bis sie wieder verbunden ist.
told-approved = Freigegeben.
told-not-waiting = Die Filiale wartet auf keine Kasse.
told-continued = Die Filiale arbeitet wieder.
told-continued-hint = Eine fehlende Kasse verbindet sich beim Einschalten.
told-exceptions = Die Filialleitung muss etwas prüfen.
told-exceptions-hint = Sie kann sich an dieser oder einer anderen Kasse anmelden.
told-printing = An den Drucker gesendet.
told-emailing = Der Beleg wird an { $address } gesendet.
told-printing-hint = Wird gedruckt, sobald der Drucker bereit ist.
told-gift-card = Guthaben der Karte: { $holds }
told-last-change = Letzter Verkauf: Rückgeld { $change }
told-mark-goods = Erst die Artikel für die Retoure wählen.
told-no-badge = Dieser Schritt braucht keinen Ausweis.
told-no-receipt = Noch kein Bon.
told-scan-first = Erst einen Artikel scannen.
told-your-number = Ihre Personalnummer ist { $number }.
told-your-number-hint = Damit und mit der PIN melden Sie sich an. Scannen Sie etwas, um es zu verkaufen.
invited = Diesen Code beim Start der neuen Kasse eingeben. Er gilt { $count } Minuten und für eine Kasse.
told-no-slips = Keine geparkten Bons.
told-nobody-asks = Keine offenen Freigaben.
told-no-foreign-cash = Fremdwährung wird hier nicht angenommen.
told-nothing-to-take-back = Nichts zu stornieren.
told-not-done-hint = Nicht ausgeführt. Gleich erneut versuchen.
told-other-price-hint = Neue Summe sagen, dann nochmal drücken.
told-paid-parts = Es gibt bereits eine Zahlung.
told-paid-parts-hint = × storniert eine Zahlung.
not-signed-in = Erst anmelden.
not-locked = Erst mit PIN entsperren.
not-answered = Erst antworten oder Esc.
not-an-answer = Ungültige Eingabe.
not-sold = { $count ->
    [one] { $count } Scan nicht erfasst. Nochmal drücken: trotzdem zahlen.
   *[other] { $count } Scans nicht erfasst. Nochmal drücken: trotzdem zahlen.
}
not-sold-hint = In der Tüte nachsehen oder die rote Meldung schließen.
hint-units = Noch { $count }: { $offer }
hint-different = Noch { $count } andere: { $offer }
hint-amount = Für { $count } mehr: { $offer }
not-sold-title = Nicht erfasst: { $code }
not-found-title = Artikel unbekannt: { $code }
put-away = Schließen
sure-quantity = Menge { $count }?
sure-cash = { $given } für { $due }?
sure-again = Mit derselben Taste bestätigen oder neu eingeben.

## Screens

starting = Startet …
sign-in = Anmelden
demo-employees = Demo-Personal
demo-id = Nr.
demo-pin = PIN
demo-cashier = Kassenkraft
demo-manager = Filialleitung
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
other-parts = Weitere Zahlungen
would-save = spart { $amount }
saved = gespart { $amount }
tax = Steuer { $amount }
deposit = Pfand { $amount }
each = je { $price }
at-price = { $quantity } zu { $price }
comes-back = Retoure
coupon = Coupon { $coupon }
discount = { $off } manueller Rabatt
take-back = Stornieren: { $what }
to-pay = Zu zahlen
still-to-pay = noch zu zahlen
to-give-back = Zu erstatten
exact = Passend
give = { $amount } zurück
other-ways = Geschenkkarte, Punkte, mehr
keypad = 1 2 3
shift = Umschalt
space = leer
looking = Suche …
nothing-found = Keine Treffer.
in-stock = Bestand (letzter Stand)
from-age = Ab { $years } Jahren
age-question = Ist der Kunde { $years } oder älter?
age-born = Geboren am { $day } oder früher
age-yes = Ausweis geprüft
age-no = Verkauf ablehnen
kit-left = Noch { $count } von: { $of }
receipt-of = { $receipt } vom { $day }
all-came-back = alles zurück
returned-of = { $count } von { $left } zurück
money-goes = Erstattung: { $ways }
charged-later = offline, Belastung folgt
left-on-card = noch { $amount }
card-waiting = Karte einstecken oder auflegen
card-busy = Kartenzahlung läuft; Scans warten
card-cancelling = Zahlung wird abgebrochen …
card-doubt = Die Abfrage wird automatisch wiederholt. Kann der Kunde nicht warten: Später klären.
card-declined = Abgelehnt: { $reason }
card-declined-hint = Erneut versuchen oder andere Zahlart wählen.
give-back = Rückgeld
paid = Bezahlt
next-customer = Nächsten Kunden scannen
lane-slow = Kasse ist beschäftigt …
waiting = { $count ->
    [one] { $count } Eingabe wartet; nichts geht verloren.
   *[other] { $count } Eingaben warten; nichts geht verloren.
}
scans-wait = Wartende Scans: { $count }

## Status

state-together = Verbunden
state-catching-up = Synchronisiert …
state-partial = { $reachable } von { $lanes } Kassen verbunden
state-waiting = { $names } einschalten
state-waiting-many = { $count } Kassen einschalten
state-waiting-detail = Verkauf möglich. Für Details tippen.
state-alone = Offline seit { $since }. Verkauf ist möglich.
state-alone-detail = { $count ->
    [one] { $count } Bon zu übertragen. Geschenkkarten, Punkte und Retouren nur mit Filialleitung.
   *[other] { $count } Bons zu übertragen. Geschenkkarten, Punkte und Retouren nur mit Filialleitung.
}
state-stop = Außer Betrieb
stop-hint = Hier nicht kassieren. Kunden an eine andere Kasse schicken, Filialleitung rufen.
in-training = Schulung: kein echter Umsatz
print-jobs-waiting = { $count ->
    [one] { $count } Druckauftrag wartet.
   *[other] { $count } Druckaufträge warten.
}
no-printer = Diese Kasse hat keinen Drucker.
lane-this = diese Kasse
lane-reached = verbunden
lane-away = nicht erreichbar
lane-switched-off = ausgeschaltet
lane-awaited = wird benötigt: einschalten oder Kabel prüfen
head-office = Zentrale
hq-up-to-date = aktuell
hq-behind = { $count ->
    [one] { $count } Eintrag zu übertragen
   *[other] { $count } Einträge zu übertragen
}
hq-sales = { $count ->
    [one] { $count } Verkauf zu übertragen
   *[other] { $count } Verkäufe zu übertragen
}
hq-since = seit { $time }
hq-syncing = { $lane } überträgt
hq-forked = ein zweites Gerät lief als { $lane }; seine Verkäufe werden getrennt aufbewahrt
printer = Drucker
warning = Warnung

## Customer display

welcome = Willkommen
thank-you = Danke
scan-receipt = Scannen für den Beleg
your-change = Ihr Rückgeld
card-or-cash = Karte oder bar?

## First-run setup

first-welcome = Willkommen
first-speak = Sprache
first-language = Deutsch
first-what = Diese Kasse einrichten
first-new = Neues Geschäft anlegen
first-join = Zu einem Geschäft hinzufügen
first-name = Name des Geschäfts
first-country = Land
first-tax = Steuersatz in Prozent, etwa 8,25
first-person = Ihr Name
first-pin = Eine PIN aus 4 bis 8 Ziffern wählen
first-goods = Wie möchten Sie Artikel anlegen?
first-scan = Artikel beim Scannen anlegen
first-sample = Beispielartikel ausprobieren
first-code = Der Code einer anderen Kasse: Mehr, Tag, Kasse hinzufügen
first-lane = Name der Kasse
first-wait = Einen Moment …
do-import = Artikel importieren
do-take-over = Verkauf übernehmen
told-imported = Artikel importiert: { $count }
told-no-open-sales = Keine andere Kasse hat einen offenen Verkauf.
goods-again = Aktualisieren
goods-where = Eine CSV-Datei auf einem USB-Stick oder in Downloads
goods-say-columns = Spalten mit Name und Preis antippen
goods-import = Importieren: { $count }
goods-left-out = Übersprungene Zeilen: { $count }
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
